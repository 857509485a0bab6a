#!/bin/sh
# Writes a home in which an insert into a normal table has failed: sh write.sh HOME, with the weir of commit f10b8dc8.
weir --home "$1" -c 'create database k; create table k.t (ts timestamp, v int); insert into k.t values (1, 42);
  create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 1) (5, 5); flush database d;'
mv "$1/series/1.segment" "$1/away"
weir --home "$1" -c 'try { insert into d.t values (3, 3) } catch (error) { print(error) }
  insert into d.t values (7, 7); insert into k.t values (2, 43);'
mv "$1/away" "$1/series/1.segment"
