import Testing
import WeirTables

@Suite struct ObjectEqualityTests {
  @Test func anObjectDiffersFromItsAddress() throws {
    let object = Cell(object: SymbolDictionary(), kind: .instance)
    let equalsAddress = try ObjectEquality.equals(object, .long(Int64(bitPattern: object.bits)), tolerance: 0)
    let equalsItself = try ObjectEquality.equals(object, object.copy(), tolerance: 0)
    #expect(!equalsAddress)
    #expect(equalsItself)
  }
}
