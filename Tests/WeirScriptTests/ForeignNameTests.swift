import Testing
import Weir
import WeirBuiltins

/// What other languages call the functions of this one.
@Suite struct ForeignNameTests {
  @Test func everyCallNamesAFunction() {
    let catalog = LanguageCatalog.functions
    for call in StandardCatalog.foreignNames.flatMap(\.calls) {
      for part in call.split(separator: "(").dropLast() {
        let name = part.split { !$0.isLetter && !$0.isNumber && $0 != "!" && $0 != ":" }.last.map(String.init) ?? ""
        #expect(catalog.function(name) != nil, "\(call)")
      }
    }
  }

  @Test func noNameStandsTwice() {
    let names = StandardCatalog.foreignNames.flatMap(\.names)
    #expect(Set(names).count == names.count)
  }
}
