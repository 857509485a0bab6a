import Testing
import WeirRuntime
import WeirSyntax

struct SeriesDialectTests {
  /// Runs a statement as a journal of format 2 has it.
  private func replay(_ text: String, _ player: Player) throws {
    let session = player.session
    var options = session.parserOptions()
    options.legacy = LegacyRules(format: 2)
    let statement = try #require(
      parseUnit(session.addSource(text, name: "journal"), options: options).unit.statements.first)
    let series = try #require(session.timeSeries)
    try session.asTask { _ = try series.run(statement, [:], in: session) }
  }

  @Test func deletesOfFormat2KeepTheirMeaning() throws {
    let player = Player()
    _ = player.play(
      """
      create database d; use d; create stable m (ts timestamp, v int) tags (g float);
      insert into a using m tags (10.3) values (1000, 1) (2000, 2) (3000, 3) (4000, 4);
      """)
    try replay("delete from m where ts < 500 -- 1000", player)
    try replay("delete from m where ts < 2500\n- 1000", player)
    try replay("delete from m where g = 10.3000001", player)
    #expect(player.play("exec v from m") == ["//> [3,4]"])
  }

  @Test func streamsOfFormat2KeepTheirMeaning() throws {
    let player = Player()
    _ = player.play("create database e; create database d; use d; create table t (ts timestamp, s int);")
    for text in [
      "create stream named into named as select a.ts, a.s from t a",
      "create stream e.runs state_window(s) zeroth_state(0) from t into runs as select _twstart at, _twrownum n",
      "create stream steps sliding(2s) from t into steps as select _tcurrent_ts at, count(*) n from %%trows",
    ] { try replay(text, player) }
    _ = player.play("insert into t values (0, 0) (1000, 1) (2000, null) (3000, 1) (4000, 2) (5000, 2);")
    #expect(player.play("exec count(`a.s`) from named") == ["//> 5"])
    #expect(player.play("exec n from runs") == ["//> [1,2]"])
    #expect(player.play("exec n from steps") == ["//> [2,2]"])
    try replay("drop stream e.steps", player)
    let streams = player.play("drop database e; exec stream_name from information_schema.ins_streams")
    #expect(streams == [#"//> ["named","runs"]"#])
  }
}
