#!/usr/bin/env bash
# Writes home.tar.gz with the program in $1. The home records the path of its persistenceDir, which the archive lacks.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
weir=$(realpath "$1")
outside=/tmp/weir-sample-outside
cd "$(mktemp -d)"
echo "persistenceDir=$outside" >weir.cfg
"$weir" --home home --config weir.cfg -c 'enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `ticks)'
rm -r "$outside"
tar czf "$here/home.tar.gz" --owner=0 --group=0 home
