import Testing

/// Persisted stream tables whose last rows did not reach the disk, or whose files were lost later.
@Suite struct LostRowsTests {
  private static let enabling = """
    enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `orders, false, false)
    go

    """
  private static let subscribing = """
    seen = table(1:0, [`id], [INT])
    topic = subscribeTable(tableName=`orders, offset=-2, handler=seen, persistOffset=true)
    flushStreaming()
    print(seen.id)

    """

  /// The table's files are put back to an earlier state, as when a crash comes between a handler and the disk.
  @Test(arguments: ["", "insert into orders values(1 2)\n"]) func newRowsAtLostOffsetsAreDelivered(kept: String) throws
  {
    let sandbox = try Sandbox()
    try sandbox.weir(Self.enabling + kept)
    try sandbox.weir(
      Self.enabling + "insert into orders values(3 4 5)\n" + Self.subscribing, after: "cp -r home/persistence earlier;")
    try sandbox.run("rm -r home/persistence; mv earlier home/persistence")
    let output = try sandbox.weir(Self.enabling + "insert into orders values(6..9)\n" + Self.subscribing)
    #expect(output.hasSuffix("[6,7,8,9]\n"), "\(output)")
  }

  @Test(arguments: [
    ("rm data0.log", "offset 0 to at least"), ("truncate -s 512 data0.log", "to at least 900"),
  ])
  func missingRowsAreReportedOnce(damage: String, notice: String) throws {
    let sandbox = try Sandbox()
    try sandbox.weir(Self.enabling + "for (i in 0:10) insert into orders values(1..100)")
    #expect(try !sandbox.weir(Self.enabling).contains("missing"))
    let output = try sandbox.weir(Self.enabling, after: "(cd home/persistence/orders; \(damage));")
    #expect(output.contains(notice) && output.contains("are missing"), "\(output)")
    #expect(try !sandbox.weir(Self.enabling).contains("missing"))
  }

  @Test func aLostFirstFileIsReported() throws {
    let sandbox = try Sandbox()
    let filling = Self.enabling + "for (i in 0:3) insert into orders values(1..1000)"
    try sandbox.weir(filling, options: "--config weir.cfg", after: "echo streamLogFileSize=2048 >weir.cfg;")
    let output = try sandbox.weir(Self.enabling, after: "rm home/persistence/orders/data0.log;")
    #expect(output.contains("the rows from offset 0 to 999 are missing"), "\(output)")
  }

  @Test func rowsOutliveTheLossOfTheirSchema() throws {
    let sandbox = try Sandbox()
    try sandbox.weir(Self.enabling + "insert into orders values(1..5)")
    let refusal = try sandbox.weir(Self.enabling, after: "mv home/persistence/orders/schema .;")
    #expect(refusal.contains("schema' is missing"), "\(refusal)")
    let counting = Self.enabling + "size(orders)"
    #expect(try sandbox.weir(counting, after: "cp schema home/persistence/orders;").hasSuffix("\n5\n"))
    let dropping = "dropStreamTable(`orders, true)\n" + counting
    #expect(try sandbox.weir(dropping, after: "rm home/persistence/orders/schema;") == "0\n")
  }

  @Test func anInterruptedRemovalLeavesNoTable() throws {
    let sandbox = try Sandbox()
    try sandbox.weir(Self.enabling + "insert into orders values(1..5)")
    try sandbox.run("rm home/.inventory/*; cd home/persistence/orders; mv schema schema.dropped")
    #expect(try sandbox.weir(Self.enabling + "size(orders)") == "0\n")
  }
}
