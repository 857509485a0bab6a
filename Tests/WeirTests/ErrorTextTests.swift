import Foundation
import Testing
import Weir
import WeirFoundation

@Suite struct ErrorTextTests {
  @Test func theLocalizedDescriptionIsTheMessage() {
    let error: (any Error)? = #expect(throws: WeirError.self) { try Session().evaluate("1 + unknownName") }
    #expect(error?.localizedDescription.contains("Cannot recognize the token unknownName") == true)
  }
}
