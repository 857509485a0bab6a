#!/bin/sh
# Writes a home with end marks and the mark of a dropped segment: sh write.sh HOME
weir --home "$1" --simulate -c 'create database d; create table d.t (ts timestamp, v int); create table d.old (ts timestamp, v int);
  insert into d.old values (1, 1) (2, 2); flush database d; insert into d.old values (1, 2);
  t = createWideTable(`inst, `t, `k, LONG)
  for (i in 1..100) { insert into d.t values (i, i); putRow(t, i, {v: i}) }'
# The directory keeps the drop from writing an image, as a full disk does.
weir --home "$1" -c "use d; mkdir('$1/series/journal.new'); drop table old;"
rmdir "$1/series/journal.new"
# Opening cuts the reserved zeros from the journal.
weir --home "$1" -c 'exec count(*) from d.t'
