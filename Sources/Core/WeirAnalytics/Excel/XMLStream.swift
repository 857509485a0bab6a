import WeirHost
import WeirTables

/// Receives the elements of an XML document. Names come without their namespace prefix.
package protocol XMLHandler: AnyObject {
  func begin(_ name: String, _ attributes: XMLAttributes) throws
  /// - Parameter text: the characters since the last tag.
  func end(_ name: String, text: [UInt8]) throws
}

/// The attributes of an element, which are valid during the call that gets them.
package struct XMLAttributes {
  fileprivate let pairs: UnsafePointer<UnsafePointer<CChar>?>

  subscript(name: String) -> String? {
    @inline(never) get {
      var pair = pairs
      while let key = pair[0], let value = pair[1] {
        if XMLStream.localName(key) == name { return String(cString: value) }
        pair += 2
      }
      return nil
    }
  }
}

/// Parses XML in chunks with Expat, which is loaded on first use. A document type declaration is an error, so there are
/// no entities, neither internal nor external ones.
///
///     let stream = try XMLStream(handler)
///     try stream.add(chunk)
///     try stream.finish()
package final class XMLStream {
  private typealias Context = UnsafeMutableRawPointer
  private typealias Name = UnsafePointer<CChar>
  private typealias Begin = @convention(c) (Context, Name, UnsafePointer<Name?>) -> Void
  private typealias End = @convention(c) (Context, Name) -> Void
  private typealias Characters = @convention(c) (Context, UnsafeRawPointer, Int32) -> Void
  private typealias Doctype = @convention(c) (Context, Name?, Name?, Name?, Int32) -> Void

  private let handler: any XMLHandler
  private let library: DynamicLibrary
  private let parser: OpaquePointer
  private let parse: @convention(c) (OpaquePointer, UnsafeRawPointer?, Int32, Int32) -> Int32
  private let stop: @convention(c) (OpaquePointer, UInt8) -> Int32
  private let free: @convention(c) (OpaquePointer) -> Void
  private var text: [UInt8] = []
  private var depth: Int = 0
  private var bytesSinceTag: Int = 0
  private var failure: (any Error)?

  private static let depthMax: Int = 100
  /// Older versions of Expat scan an unfinished tag again with each chunk.
  private static let bytesSinceTagMax: Int = 4 << 20
  private static let chunkBytes: Int = 128 << 10

  /// - Throws: `.unsupported` without the library.
  package init(_ handler: any XMLHandler) throws {
    self.handler = handler
    let library: DynamicLibrary = try Self.load()
    self.library = library
    parse = try Self.function("XML_Parse", library)
    stop = try Self.function("XML_StopParser", library)
    free = try Self.function("XML_ParserFree", library)
    let create: @convention(c) (Name?) -> OpaquePointer? = try Self.function("XML_ParserCreate", library)
    guard let parser = create(nil) else { throw KernelError.memory("there is no memory for an XML parser") }
    self.parser = parser
    try setCallbacks()
  }

  deinit { free(parser) }

  /// - Throws: `.unsupported` without the library.
  @discardableResult
  package static func load() throws -> DynamicLibrary {
    do {
      guard DynamicLibrary.isSupported else { throw KernelError.unsupported("this `weir` cannot load it") }
      return try DynamicLibrary("libexpat.so.1")
    } catch let error as KernelError {
      throw KernelError(
        .unsupported, "workbooks and S3 need the library Expat: \(error.text)",
        hint: "install libexpat1")
    }
  }

  private static func function<Function>(_ name: String, _ library: DynamicLibrary) throws -> Function {
    guard let address = library.symbol(name) else { throw KernelError.unsupported("Expat lacks " + name) }
    return unsafeBitCast(address, to: Function.self)
  }

  private func setCallbacks() throws {
    let begin: Begin = { context, name, pairs in
      XMLStream.handle(context) { stream in
        try stream.passTag(depthChange: 1)
        try stream.handler.begin(XMLStream.localName(name), XMLAttributes(pairs: pairs))
      }
    }
    let end: End = { context, name in
      XMLStream.handle(context) { stream in
        try stream.handler.end(XMLStream.localName(name), text: stream.text)
        try stream.passTag(depthChange: -1)
      }
    }
    let characters: Characters = { context, start, count in
      XMLStream.handle(context) { $0.text += UnsafeRawBufferPointer(start: start, count: Int(count)) }
    }
    let doctype: Doctype = { context, _, _, _, _ in
      XMLStream.handle(context) { _ in throw KernelError.value("a document type declaration is not allowed") }
    }
    try set("XML_SetUserData", Unmanaged.passUnretained(self).toOpaque())
    try set("XML_SetStartElementHandler", unsafeBitCast(begin, to: Context.self))
    try set("XML_SetEndElementHandler", unsafeBitCast(end, to: Context.self))
    try set("XML_SetCharacterDataHandler", unsafeBitCast(characters, to: Context.self))
    try set("XML_SetStartDoctypeDeclHandler", unsafeBitCast(doctype, to: Context.self))
  }

  private func set(_ name: String, _ value: Context) throws {
    let setter: @convention(c) (OpaquePointer, Context) -> Void = try Self.function(name, library)
    setter(parser, value)
  }

  /// An error cannot pass through C, so it stops the parser and is thrown afterwards.
  private static func handle(_ context: Context, _ body: (XMLStream) throws -> Void) {
    let stream: XMLStream = Unmanaged.fromOpaque(context).takeUnretainedValue()
    guard stream.failure == nil else { return }
    do { try body(stream) } catch {
      stream.failure = error
      _ = stream.stop(stream.parser, 0)
    }
  }

  private func passTag(depthChange: Int) throws {
    text.removeAll(keepingCapacity: true)
    bytesSinceTag = 0
    depth += depthChange
    guard depth <= Self.depthMax else { throw KernelError.value("elements are nested more than \(Self.depthMax) deep") }
  }

  fileprivate static func localName(_ name: UnsafePointer<CChar>) -> String {
    var position = name
    while position.pointee != 0, position.pointee != UInt8(ascii: ":") { position += 1 }
    return String(cString: position.pointee == 0 ? name : position + 1)
  }

  /// - Throws: `.value` for invalid XML, and the errors of the handler.
  package func add(_ bytes: UnsafeRawBufferPointer) throws {
    for start in stride(from: 0, to: bytes.count, by: Self.chunkBytes) {
      try Interruption.check()
      let count: Int = min(Self.chunkBytes, bytes.count - start)
      bytesSinceTag += count
      guard bytesSinceTag <= Self.bytesSinceTagMax else { throw KernelError.value("a tag or text exceeds 4 MiB") }
      try check(parse(parser, bytes.baseAddress?.advanced(by: start), Int32(count), 0))
    }
  }

  package func finish() throws { try check(parse(parser, nil, 0, 1)) }

  private func check(_ status: Int32) throws {
    if let failure { throw failure }
    guard status == 0 else { return }
    let code: @convention(c) (OpaquePointer) -> Int32 = try Self.function("XML_GetErrorCode", library)
    let describe: @convention(c) (Int32) -> Name? = try Self.function("XML_ErrorString", library)
    throw KernelError.value("invalid XML: " + (describe(code(parser)).map { String(cString: $0) } ?? "unknown error"))
  }
}
