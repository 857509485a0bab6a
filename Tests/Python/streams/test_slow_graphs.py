"""A sink that does not return shows in `health`, and holds back no control of another graph."""

from test_serve_cluster import eventually
from test_serve_jobs import connect, start

SERVICE = "share table([true] as hangs) as service\nshare table(1:0, [`id], [INT]) as entered"
GRAPHS = """def hang(rows) {
  objByName(`entered).append!(rows)
  do { sleep(20) } while (size(rows) > 0 && objByName(`service).hangs[0])
}
def submit(name, sink) {
  g = createStreamGraph(name)
  g.source(name, [`id], [INT]).map(t -> t).sink(sink)
  g.submit({"enable": true})
}
submit("slow", hang); submit("behind", "copies"); submit("idle", "nothing")
appendOrcaStreamTable("slow", table([1] as id))
appendOrcaStreamTable("behind", table([1] as id))"""


def health(session) -> dict[str, str]:
    table = session.run("select fqn, health from getStreamGraphMeta()")
    return {name.removeprefix("orca_graph."): text for name, text in table.values.tolist()}


def test_a_slow_sink_shows_for_its_graph_and_for_those_behind_it(server):
    session, _ = start(server, SERVICE)
    session.run(GRAPHS)
    eventually(lambda: health(session)["behind"] != "ok")
    found = health(session)
    assert found["slow"].startswith("blocked writes: a call of slow_sink")
    assert found["behind"].startswith("blocked writes:") and found["idle"] == "ok"
    session.run("update service set hangs = false; flushStreaming()")
    assert set(health(session).values()) == {"ok"}


def test_a_start_that_hangs_holds_no_other_graph(server):
    """`submit` tries the function of a `map`, and waits for it without a limit."""
    session, _ = start(server, SERVICE)
    session.run("""def hang(rows) {
      objByName(`entered).append!(table([0] as id))
      do { sleep(20) } while (objByName(`service).hangs[0])
      return rows
    }
    def submit(name, step) {
      g = createStreamGraph(name)
      g.source("ticks", [`id], [INT]).map(step).sink(name)
      g.submit({"enable": true})
    }
    submit("quick", t -> t)
    job = submitJob("slow", "slow", submit{"slow", hang})""")
    eventually(lambda: session.run("size(entered)") > 0)
    other = connect(server, "admin", "123456")
    other.run("""takeOrcaCheckpoint("quick"); stopStreamGraph("quick"); startStreamGraph("quick")
    dropStreamGraph("quick")""")
    refusal = other.run('reason = ""; try { dropOrcaStreamTable("ticks") } catch (error) { reason = error[1] }; reason')
    assert "orca_graph.slow uses it" in refusal
    session.run("update service set hangs = false; getJobReturn(job, true)")
    assert health(session) == {"quick": "", "slow": "ok"}
