#!/bin/sh
# Writes a home whose database manifest has the pending version of a table: sh write.sh HOME
weir --home "$1" -c 'db = database("dfs://d", VALUE, 1..3, chunkGranularity="DATABASE"); t = table(1 2 3 as k, 4 5 6 as v)
  for (name in `a`b) db.createPartitionedTable(t, name, `k).append!(t)'
# The directory keeps the second table from getting its new manifest, as a crash does.
weir --home "$1" -c "db = database('dfs://d'); mkdir('$1/dfs/d/2.manifest.tmp'); dropPartition(db, 2)"
rmdir "$1/dfs/d/2.manifest.tmp"
