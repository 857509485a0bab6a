"""Runs a script of strangers with loopback only, and with a temporary directory as the root of its file system."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

from results import Record

HOME = "/weir/home"
# The time limit is processor time, which a busy machine does not stretch. A run that only waits ends this much later.
WAITING_FACTOR = 40
OUTPUT_BYTES_MAX = 200 << 20
# The system's programs and libraries are read-only. All processes end with the first one.
ENTER = """
set -e
root=$1 weir=$2 python=$4 starter=$5 services=$6
ulimit -t "$3"
shift 6
ip link set lo up
for folder in /usr /etc /bin /lib /lib64 $(ldd "$weir" | sed -n 's#.*=> \\(/.*\\)/[^/]* .*#\\1#p' | sort -u); do
  [ -d "$folder" ] && [ -z "$(ls -A "$root$folder" 2>/dev/null)" ] || continue
  mkdir -p "$root$folder"
  mount --bind -o ro "$folder" "$root$folder"
done
mkdir -p "$root/proc" "$root/dev" "$root/tmp"
mount -t proc proc "$root/proc"
for device in null urandom; do touch "$root/dev/$device"; mount --bind /dev/$device "$root/dev/$device"; done
touch "$root/weir/weir"
mount --bind -o ro "$weir" "$root/weir/weir"
[ -z "$services" ] || "$python" -B "$starter" "$root" $services </dev/null >&2
exec unshare --root "$root" --wd /weir/home /weir/weir "$@"
"""


def run(
    weir: Path, root: Path, cells: list[str], options: list[str], seconds: int, services: str
) -> list[list[Record]]:
    """Returns the records of each cell that has begun. A timeout or a crash is the error of the last one."""
    (root / HOME[1:] / "modules").mkdir(parents=True, exist_ok=True)
    shell: str = "enableShellFunction=true\n" if "shell" in services.split() else ""
    (root / "weir/settings").write_text("maxMemSize=2\n" + shell)
    # A cell's record is flushed when the cell begins, so the empty last cell shows that the others have ended.
    script: str = "".join(f"//%% cell {index}\n{cell}\n" for index, cell in enumerate([*cells, ""]))
    command: list[str] = ["nice", "unshare", "--map-root-user", "--net", "--mount", "--pid", "--kill-child"]
    command += ["sh", "-c", ENTER, "sh", str(root), str(weir), str(seconds)]
    command += [sys.executable, str(Path(__file__).with_name("services.py")), services]
    command += ["--home", HOME, "--module-dir", f"{HOME}/modules"]
    command += ["--config", "/weir/settings", *options, "--json", "-"]
    environment: dict[str, str] = {"PATH": os.environ["PATH"] + ":/usr/sbin", "TZ": "Asia/Shanghai", "HOME": HOME}
    with open(root / "weir/output", "w+b") as output:
        process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=output, stderr=subprocess.PIPE, env=environment
        )
        try:
            errors: bytes = process.communicate(script.encode(), seconds * WAITING_FACTOR)[1]
            ending: str = "out of processor time, or a crash: " + errors.decode(errors="replace")[-300:]
        except subprocess.TimeoutExpired:
            process.send_signal(signal.SIGKILL)
            process.communicate()
            ending = "timeout"
        output.seek(0)
        lines: list[bytes] = output.read(OUTPUT_BYTES_MAX).split(b"\n")[:-1]
    records: list[list[Record]] = []
    for line in lines:
        record: Record = json.loads(line.decode(errors="replace")) if line.startswith(b'{"') else {}
        if "cell" in record:
            records.append([])
        elif record:
            records[-1].append(record)
    if not records:
        raise RuntimeError(f"weir did not start: {ending}")
    if len(records) <= len(cells):
        records[-1].append({"error": {"code": "Ended", "message": ending}})
    return records[: len(cells)]
