"""Writes the sample of the second format, through the endpoint of a server on the home `2` with the key `id secret`."""

import sys

import tablestore as ots

client = ots.OTSClient(sys.argv[1], "id", "secret", "inst")
meta = ots.TableMeta("t", [("a", "STRING"), ("n", "INTEGER", ots.PK_AUTO_INCR)], [("c", "INTEGER")])
client.create_table(meta, ots.TableOptions(-1, 3, 2**40), ots.ReservedThroughput(ots.CapacityUnit(1, 2)))
client.put_row("t", ots.Row([("a", "a"), ("n", 1)], [("c", version, version) for version in (1, 2, 3)]))
client.update_table("t", ots.TableOptions(2**31 - 1, 2, 2**40, allow_update=False))
