"""Starts `weir ui`, and opens its page in the system's Chromium."""

import contextlib
import os
import re
import select
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from playwright.sync_api import Browser, Locator, Page, expect, sync_playwright

BINARY = Path(os.environ.get("WEIR_BINARY", Path(__file__).parents[2] / ".build/release/weir")).absolute()

expect.set_options(timeout=60_000)


class Server:
    """One `weir ui` on free ports, with its home in `directory`. A second start takes the same port for the page."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.port = 0
        self.process: subprocess.Popen[str] | None = None

    def start(self, *options: str) -> "Server":
        command = [str(BINARY), "ui", *options, "--home", "home", "--port", "0", "--rest-port", str(self.port)]
        self.process = subprocess.Popen(command, cwd=self.directory, text=True, stdout=subprocess.PIPE)
        assert self.process.stdout and select.select([self.process.stdout], [], [], 60)[0], "weir ui wrote no address"
        self.address = self.process.stdout.readline().split()[1]
        self.port = int(self.address.rstrip("/").rsplit(":", 1)[1])
        return self

    def stop(self) -> None:
        if self.process is not None:
            self.process.terminate()
            self.process.communicate(timeout=30)
            assert self.process.returncode == 0
            self.process = None


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=["--no-proxy-server"])
        yield browser
        browser.close()


def new_page(browser: Browser, width: int = 1280, height: int = 800, **options: Any) -> Page:
    return browser.new_page(viewport={"width": width, "height": height}, **options)


class Console:
    """The page, as a user works with it."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.editor = page.get_by_role("textbox", name="Script")
        self.results = page.locator("#results")
        self.failures: list[str] = []
        page.set_default_timeout(60_000)
        page.on("pageerror", lambda error: self.failures.append(str(error)))
        page.on("console", lambda message: "Policy" in message.text and self.failures.append(message.text))

    def open(self, server: Server, status: str = "connected") -> "Console":
        self.page.goto(server.address)
        self.expect_status(status)
        return self

    def expect_status(self, status: str) -> None:
        expect(self.page.locator("#connection")).to_have_text(status)

    def button(self, name: str) -> Locator:
        return self.page.get_by_role("button", name=name)

    def show(self, view: str) -> None:
        self.page.get_by_role("tab", name=view).click()

    def start(self, script: str) -> None:
        self.editor.fill(script)
        self.editor.press("Control+Shift+Enter")

    def wait(self, fails: bool = False) -> None:
        """Waits for the end of the script that has been started."""
        progress = self.page.locator("#progress")
        expect(progress).to_have_text(re.compile("^(Took|Ended)"))
        assert progress.inner_text().startswith("Ended") == fails, self.results.inner_text()

    def run(self, script: str, fails: bool = False) -> None:
        self.start(script)
        self.wait(fails)

    def run_example(self, title: str) -> None:
        self.page.locator("#show-examples").click()
        self.page.locator("#list").get_by_role("button", name=title).click()
        self.wait()
