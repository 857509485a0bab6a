"""Writes the picture of the console for the manual: `.ci/console --picture`."""

import sys
import tempfile
from pathlib import Path

from console_rig import Console, Server, chromium, new_page


def main(path: str) -> None:
    with tempfile.TemporaryDirectory() as directory, chromium() as browser:
        server = Server(Path(directory)).start()
        try:
            console = Console(new_page(browser, 1280, 660)).open(server)
            console.run_example("Watch a stream")
            console.page.locator("#catalog").get_by_role("button", name="bars").click()
            console.wait()
            console.show("Streams")
            # The lines of the rates get a point each second.
            console.page.wait_for_timeout(31_000)
            console.page.screenshot(path=path)
        finally:
            server.stop()


if __name__ == "__main__":
    main(sys.argv[1])
