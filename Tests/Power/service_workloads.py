"""Workloads on wide and search tables, DataX jobs, accounts, scheduled jobs, clusters and backups."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

from series_workloads import SYNCED, series_rows
from server import Server
from workload import Durable, Workload, pause


def wide() -> Workload:
    opened = 't = loadWideTable("shop", "w"); '
    changes: list[str | Durable] = ["putRow(t, 1, {a: 1})", 'putRow(t, 2, {a: take("x", 900).concat()})', pause(2.5)]
    changes += ["updateRow(t, 1, {b: 2.5})", 'putRow(t, 3, {a: take("y", 9000).concat()})', "deleteRow(t, 2)"]
    changes += [pause(2.5), "setChangelogHours(t, 0)", "setChangelogHours(t, 5)", "putRow(t, 4, {a: 4})", pause(2.5)]
    changes += ['putRow(t, 5, {a: take("z", 100000).concat()})', "deleteRow(t, 5)"]
    return Workload(
        setup=['createWideTable("shop", "w", "id", LONG, logHours=24); 0'],
        steps=[f"{opened}{change}; 0" if isinstance(change, str) else change for change in changes],
        queries=[
            opened + "select id, columnName, strlen(string(columnValue)) from t",
            opened + "select id, opType from getWideTableChangelog(t)",
        ],
        write='createWideTable("shop", "later", "id", LONG); 0',
        written='size(loadWideTable("shop", "later"))',
    )


def datax() -> Workload:
    """A chain of jobs exports a change log. Whatever position a failure leaves, the next job misses no change."""
    future = 4_000_000_000_000
    exported = 'r = [0l]; try { r = r join (exec id from loadTable("dfs://p/out", `out)) } catch (e) { }; '
    ends = (
        'e = [0l]; try { e = e join (exec long(strip(StatusValue)) from loadWideTable("shop", "status")) }'
        " catch (x) { }; "
    )

    def export(server: Server) -> Any:
        start = server.ask(ends + "max(e)")[0][0]
        reader = dict(endpoint="e", accessId="i", accessKey="k", instanceName="shop", dataTable="w")
        reader |= dict(statusTable="status", startTimestampMillis=start, endTimestampMillis=max(start, future) + 1)
        columns = ["id", "name", "version", "value", "operation"]
        writer = dict(project="p", table="out", column=columns, truncate=False)
        content = {
            "reader": {"name": "otsstreamreader", "parameter": reader},
            "writer": {"name": "odpswriter", "parameter": writer},
        }
        job = json.dumps({"job": {"content": [content]}})
        return server.ask(f"runDataxJob(fromStdJson('{job}')).sent")

    def put(key: int) -> str:
        return f'putRow(loadWideTable("shop", "w"), {key}, {{a: {key}}}); 0'

    def export_all(server: Server) -> Any:
        server.run(put(64))
        server.run(export)
        return server.ask(exported + 'ids = exec id from loadWideTable("shop", "w"); assert all(ids in r); 0')

    return Workload(
        setup=['createWideTable("shop", "w", "id", LONG, logHours=24); 0'],
        steps=[put(1), put(2), Durable(export), put(4), Durable(export), put(8), put(16), Durable(export), put(32)],
        queries=['exec id from loadWideTable("shop", "w")', exported + "sum(distinct(r))", ends + "max(e)"],
        write=export_all,
        written=ends + "max(e)",
        is_one_history=False,
    )


def search() -> Workload:
    """Many changes of one document bring a snapshot."""
    opened = 't = loadSearchTable("notes"); '

    def add(key: int, words: int) -> str:
        return opened + f't.tableInsert(table([{key}l] as id, [concat(take("w{words} ", {words}))] as title))'

    model = "table(1:0, `id`title, [LONG, STRING])"
    return Workload(
        setup=[f'createSearchTable("notes", {model}, `id, textColumns=`title); 0'],
        steps=[
            add(1, 1),
            add(2, 300),
            pause(2.5),
            *(add(3, 9000 + n) for n in range(8)),
            add(4, 2),
            opened + "delete from t where id = 2",
            pause(2.5),
            add(5, 1),
        ],
        queries=[opened + "select id, strlen(title) from t order by id"],
        write=f'createSearchTable("later", {model}, `id); 0',
        written='existsSearchTable("later")',
        start='x = hape("start havenask")',
    )


def accounts() -> Workload:
    return Workload(
        setup=[f"create database d {SYNCED}; create table d.t (ts timestamp, v int)"],
        steps=[
            "create user ann pass 'her-word'",
            "grant read on d.t to ann",
            'createGroup("staff", "ann"); 0',
            'deny("staff", TABLE_WRITE, "d.t"); 0',
            "create user bob pass 'his-word'",
            "alter user bob enable 0",
            "revoke read on d.t from ann",
            "drop user bob",
        ],
        queries=[
            "select name, enable from information_schema.ins_users order by name",
            "show user privileges",
            'getUserAccess("ann", true)',
        ],
        write='createGroup("later"); 0',
        written='"later" in getGroupList()',
        weight=0.5,
    )


def jobs() -> Workload:
    """The write after a failure replaces the restored job `later`, if that was stored."""

    def schedule(job: str, size: int) -> str:
        return f'scheduleJob("{job}", "{size}", sum{{1..{size}}}, 12:00m, 2200.01.01, 2200.01.02, "D")'

    delete = 'deleteScheduledJob("{}"); 0'.format
    listed = 'select jobId, jobDesc from getScheduledJobs() where jobId {} "later" order by jobId'.format
    return Workload(
        steps=[
            schedule("a b", 2),
            schedule("later", 3),
            schedule("a/b", 9000),
            delete("a b"),
            schedule("a b", 4),
            delete("a/b"),
        ],
        queries=[listed("!=")],
        write=schedule("later", 5),
        written=listed("=="),
        weight=0.5,
    )


def cluster() -> Workload:
    def on(group: str, script: str) -> str:
        return f"runScriptOnNode({group}, '{script}')"

    streams, versions = "getStreamingLeader(11)", "getHaMvccLeader(12)"
    opened = "t = loadHaMvccTable(`positions); "
    return Workload(
        setup=[
            *(
                on(streams, f"haStreamTable(11, table(1:0, [`id], [INT]), `{name}, 1000); 0")
                for name in ("st", "later")
            ),
            on(versions, "haMvccTable(1:0, table(1:0, `id`n, [INT, INT]), `positions, 12); 0"),
        ],
        steps=[
            on(streams, "st.tableInsert(1 2)"),
            on(versions, opened + "t.tableInsert(1 2, 3 4)"),
            on(streams, "st.tableInsert(10..3000)"),
            on(streams, "checkpointStreamingRaft(11); sleep(300); 0"),
            on(streams, "st.tableInsert(4000)"),
            on(versions, opened + "update t set n = 9 where id = 2; 0"),
            on(versions, "checkpointHaMvcc(12); sleep(300); 0"),
            "stopDataNode(`NODE3); sleep(2500); 0",
            on(streams, "st.tableInsert(5000..7000)"),
            on(streams, "checkpointStreamingRaft(11); sleep(300); 0"),
            "startDataNode(`NODE3); sleep(1000); 0",
            on(streams, "st.tableInsert(8000)"),
        ],
        queries=[
            on("`NODE1", "raftReadBarrier(11); exec last(id) from st"),
            on("`NODE2", "raftReadBarrier(12); " + opened + "select * from t"),
        ],
        write=on(streams, "later.tableInsert(7)"),
        written=on("`NODE3", "raftReadBarrier(11); select * from later"),
        cluster="streamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\n"
        "mvccTableRaftGroups=12:NODE1:NODE2:NODE3\nraftElectionTick=40",
        weight=3,
    )


def backups() -> Workload:
    """The answers are those of the copy, which is used where it lies but read-only."""

    def copied(server: Server) -> Any:
        query = 'print(exec sum(v) from d.m); print(exec sum(id) from loadTable("dfs://k", `t))'
        folder = server.root / "files/copy"
        commands: list[list[str | Path]] = [["verify", folder], ["--home", folder, "--read-only", "-c", query]]
        ends = [subprocess.run([server.binary, *words], capture_output=True, text=True) for words in commands]
        return [ends[0].returncode and ends[0].stdout + ends[0].stderr, ends[1].stdout, ends[1].stderr]

    backup, append = 'backupHome("FILES/copy"); 0', 'loadTable("dfs://k", `t).tableInsert(table({} as id))'
    return Workload(
        setup=[
            f"create database d {SYNCED}; create stable d.m (ts timestamp, v int, note varchar(8)) tags (g int)",
            'database("dfs://k", VALUE, 0..1).createPartitionedTable(table(1 2 as id), `t, `id); 0',
            series_rows(0, 0, 9),
            append.format("1 2"),
            backup,
        ],
        steps=[
            series_rows(1, 0, 50),
            "flush database d",
            append.format("2 3 4"),
            backup,
            series_rows(1, 40, 50),
            "compact database d",
            'delete from loadTable("dfs://k", `t) where id < 3',
            backup,
        ],
        queries=[copied],
        write='backupHome("FILES/later"); 0',
        written='exists("FILES/later/dfs")',
    )
