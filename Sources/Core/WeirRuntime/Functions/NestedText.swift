import WeirTables

/// The text of a function that is made of others, or of a value that is fixed in one.
///
/// Functions can lie in each other thousands of times, and one value many times in another: `...` stands for what is
/// too deep, and for what follows when the text is long.
struct NestedText {
  private(set) var content = ""
  private var depth = 0
  /// Whether a function that takes passwords has been added. The strings after it are not shown.
  private var hidesStrings = false

  private static let depthMax = 32
  private static let bytesMax = 4096

  mutating func add(_ part: String) { content += part }

  mutating func add(_ function: Function) {
    if function is BuiltinFunction, Secrets.areTaken(by: function.name) { hidesStrings = true }
    nest { function.write(to: &$0) }
  }

  /// Adds an argument of a partial application, without the secrets that it may have.
  /// - Parameter parameter: nil for a further argument of a variadic function.
  mutating func add(_ value: borrowing Cell, for parameter: FunctionParameter?) {
    if let parameter, Secrets.areNamed(by: parameter), value.stringValue != nil { return add("\"***\"") }
    if let string = value.stringValue, !hidesStrings { return add("\"\(Secrets.maskedURLs(string))\"") }
    add(value)
    // The next arguments may be those of this function, as in `call{login, "ann", "secret"}`.
    if value.function?.parameters.list.contains(where: Secrets.areNamed) == true { hidesStrings = true }
  }

  /// A fixed argument as it prints inside of a function.
  mutating func add(_ value: borrowing Cell) {
    if value.isMissing { return }
    if value.isUseDefault { return add("DFLT") }
    if let function = value.function { return add(function) }
    if let string = value.stringValue { return add("\"\(hidesStrings ? "***" : string)\"") }
    if value.isScalar { return add(value.isNull ? "NULL" : value.text) }
    if let pair = value.pair { return add("\(pair.elements.text(at: 0)) : \(pair.elements.text(at: 1))") }
    guard let vector = value.vector else { return add(ValueDescription.short(value)) }
    nest { $0.add(elements: vector) }
  }

  private static let elementsMax = 10

  private mutating func add(elements vector: Vector) {
    add(vector.storage == .any ? "(" : "[")
    for index in 0..<min(vector.count, NestedText.elementsMax) {
      if index > 0 { add(",") }
      add(vector.cell(at: index))
    }
    if vector.count > NestedText.elementsMax { add(",...") }
    add(vector.storage == .any ? ")" : "]")
  }

  /// Adds the function of a partial application: a name directly, other text such as a lambda in braces.
  mutating func add(target: Function) {
    var inner = self
    inner.content = ""
    inner.add(target)
    hidesStrings = inner.hidesStrings
    let text = inner.content
    add(text.contains { $0 == " " || $0 == ">" || $0 == "(" } && !text.hasSuffix("}") ? "{\(text)}" : text)
  }

  private mutating func nest(_ write: (inout NestedText) -> Void) {
    guard depth < NestedText.depthMax, content.utf8.count < NestedText.bytesMax else { return add("...") }
    depth += 1
    write(&self)
    depth -= 1
  }
}

extension Function {
  /// The name of a function that is made of others.
  var writtenName: String {
    var text = NestedText()
    text.add(self)
    return text.content
  }
}
