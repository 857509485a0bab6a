"""The command `weir`, which runs in the library."""

import ctypes
import os
import signal
import sys
from pathlib import Path

from ._native import lib
from ._paths import examples_dir


def main() -> None:
    """Runs the command, and ends the process."""
    # Python ignores these signals. A command ends quietly when its reader does, as in `weir x.dos | head`.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.environ.setdefault("WEIR_EXAMPLES", examples_dir())
    # The library has only Weir's own licence, and a checkout has no notices.
    notices = Path(__file__).parent / "licenses" / "NOTICES"
    if sys.argv[1:] == ["--licenses"] and notices.exists():
        sys.stdout.buffer.write(notices.read_bytes() + b"\n")
        sys.stdout.flush()
    words = [os.fsencode(word) for word in (_program(), *sys.argv[1:])]
    sys.exit(lib.weir_main(len(words), (ctypes.c_char_p * (len(words) + 1))(*words)))


def _program() -> str:
    """The script that starts this command again; `python -m weir` has none of its own."""
    if not sys.argv[0].endswith("__main__.py"):
        return os.path.abspath(sys.argv[0])
    return os.path.join(os.path.dirname(sys.executable), "weir")


if __name__ == "__main__":
    main()
