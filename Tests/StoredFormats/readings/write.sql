create database d;
use d;
create table t (ts timestamp, do int, w int);
create view v as select do -w
# A script would end at the line break.
return from t;
create stream s trigger at_once into o as \
select _wstart, max(do) try from t interval(1s);
create topic tp as select ts, do from t where do > 0;
create view scripted as select w \
from t where w in [1, 2];
