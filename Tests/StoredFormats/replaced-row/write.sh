#!/bin/sh
# Writes a home whose journal replaces a row of a segment: sh write.sh HOME, with the weir of commit f10b8dc8.
weir --home "$1" -c 'create database k; create table k.t (ts timestamp, v int); insert into k.t values (1, 42);
  create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 1) (5, 5); flush database d;
  insert into d.t values (1, 2);'
