import Testing
import Weir

/// Values on their way between Swift and scripts.
@Suite struct ValueTests {
  private let session = Session()
  private func value(_ script: String) throws -> Value { try #require(try session.evaluate(script)) }

  @Test func nanIsNull() throws {
    session["x"] = try Value([1, .nan, 3] as [Double])
    session["y"] = try Value([1, .nan, nil] as [Float?])
    session["z"] = try Value(count: 2) { (numbers: UnsafeMutableBufferPointer<Double>) in
      numbers.initialize(repeating: .nan)
    }
    #expect(try value("isNull(x)").description == "[false,true,false]")
    #expect(try value("isNull(y)").description == "[false,true,true]")
    #expect(try value("isNull(z)").description == "[true,true]")
    #expect(try value("sum(x)").number == 4)
  }

  @Test func numbersAreWhatScriptsTakeThemFor() throws {
    #expect(try value("decimal64(1.25 2.5, 2)").column(of: Int64.self) == nil)
    #expect(try value("double(decimal64(1.25 2.5, 2))").column(of: Double.self).map(Array.init) == [1.25, 2.5])
    #expect([Value(0.3).bool, Value(1e300).bool, Value(0).bool] == [true, true, false])
    #expect(try value("2024.01.01").number == nil)
    #expect(try [Value([1, nil, 3]).type, Value([1, 2, 3]).type, Value([1.5, nil]).type] == ["LONG", "LONG", "DOUBLE"])
    let optional: [Int?] = [1, nil]
    #expect(try Value(optional).column(of: Int64.self).map(Array.init) == [1, nil])
    let rows = try value("array(DOUBLE[]).append!([1.5 2.5, [3.5]])")
    #expect(rows.type == "DOUBLE[]")
    #expect(rows[0].column(of: Double.self).map(Array.init) == [1.5, 2.5])
  }

  @Test func laterScriptsDoNotChangeAValue() throws {
    let tuple = try value("x = (1, 2 3); x")
    try session.evaluate("x[1][0] = 9")
    #expect(tuple.description == "(1,[2,3])")
    let other = Session()
    session["t"] = tuple
    other["t"] = tuple
    try session.evaluate("t[1][0] = 7")
    #expect(other["t"]?.description == "(1,[2,3])")
    let shared = try value("share table(1 2 as a, 1 2 as b) as common; common")
    try session.evaluate("update common set a = 0, b = 0")
    #expect(shared["a"]?.description == "[1,2]" && shared["b"]?.description == "[1,2]")
    // Handed to a script, it is the shared table.
    _ = try session.call("tableInsert", shared, Value(3), Value(4))
    #expect(session["common"]?["a"]?.description == "[0,0,3]")
  }

  @Test func tablesOnDiskAndEnginesAreValues() throws {
    let engine = try value(
      """
      ticks = table(`a as sym, 1.0 as price)
      out = table(1:0, `sym`factor, [SYMBOL, DOUBLE])
      createReactiveStateEngine(name="e1", metrics=<[cumsum(price)]>, dummyTable=ticks, outputTable=out, keyColumn=`sym)
      """)
    #expect(engine.columnNames == ["sym", "price"])
    let parts = try value(
      "db = database('', VALUE, 1 2); createPartitionedTable(db, table(1:0, `a`b, [INT, INT]), `pt, `a)")
    #expect(parts.columnNames == ["a", "b"])
    #expect(parts.description == "SEGMENTED IN-MEMORY TABLE")
    #expect(!SendableValue(parts).description.contains("closed"))
  }

  @Test func allFormsAreRead() throws {
    let pair = try value("3:4")
    #expect([pair[0].integer, pair[1].integer] == [3, 4])
    #expect(try value("set(5 6)").elements?.description == "[5,6]")
    #expect(try value("1..4$2:2").elements?.description == "[1,2,3,4]")
    let dictionary = try value("dict(1 2, 3.5 4.5)")
    #expect(try dictionary.keys?.description == "[1,2]")
    #expect(try dictionary.elements?.column(of: Double.self).map(Array.init) == [3.5, 4.5])
    #expect(try value("1 2").elements == nil)
  }

  @Test func swiftMakesAllForms() throws {
    session["day"] = try Value(19_723, type: "DATE")
    session["none"] = try Value(nil, type: "DOUBLE")
    session["both"] = Value(tuple: [Value(1), try Value([2, 3])])
    session["prices"] = try Value(dictionary: [("b", Value(1.5)), ("a", Value("x"))])
    #expect(try value("day == 2024.01.01 and isNull(none) and typestr(none) == 'DOUBLE'").bool == true)
    #expect(try value("both[1][0] == 2 and prices[`a] == 'x'").bool == true)
    #expect(#expect(throws: WeirError.self) { try Value(1 << 40, type: "INT") }?.kind == "range")
    #expect(#expect(throws: WeirError.self) { try Value(1, type: "STRING") }?.kind == "type")
    let names = (1...3).map { "c\($0)" }
    let table = try Value(columns: try names.map { ($0, try Value([1, 2])) })
    #expect(table.columnNames == names)
    #expect(try session.call("sum", arguments: [Value([1, 2])]).integer == 3)
    let decimals = try session.call("decimal64", Value([1.25, 2.5]), Value(2))
    #expect(decimals.type == "DECIMAL64" && decimals[0].number == 1.25)
  }

  @Test func keyedStreamTablesAreReadByKey() throws {
    try session.evaluate("share keyedStreamTable(`id, 1 2 as id, 5.5 6.5 as p) as ks")
    #expect(try session["ks"]?.keyedColumn("p", of: Double.self)?[2] == 6.5)
  }
}
