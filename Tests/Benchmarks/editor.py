"""Times `weir lsp` on a script of 5,000 lines, as its client sees it: `python3 Tests/Benchmarks/editor.py [WEIR]`."""

import json
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

BLOCK = """t{n} = table(take(`a`b, 9) as sym, rand(9.0, 9) as price, 2024.01.01 + 0..8 as day)
def score{n}(prices, window = 5) {{
  total = 0.0
  for (price in prices) {{
    if (price > avg(prices) && window > 1) {{ total += weight(price) * log(price) }}
  }}
  return each(x -> x \\ total, mavg(prices, window))
}}
r{n} = select sum(price) as total, max(score{n}(price)) as best from t{n} where day > 2024.01.02 group by sym
print(r{n}.total.round(2))
"""
REPEATS = 20


class Client:
    def __init__(self, binary: str) -> None:
        self.process = subprocess.Popen([binary, "lsp"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def send(self, method: str, params: object, **more: int) -> None:
        body = json.dumps({"jsonrpc": "2.0", "method": method, "params": params, **more}).encode()
        self.process.stdin.write(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
        self.process.stdin.flush()

    def receive(self) -> bytes:
        length = int(self.process.stdout.readline().split(b":")[1])
        self.process.stdout.readline()
        return self.process.stdout.read(length)


def measure(client: Client, uri: str) -> dict[str, list[float]]:
    times: dict[str, list[float]] = {}
    end = {"line": 2503, "character": 13}
    everything = {"textDocument": {"uri": uri}, "position": {"line": 2501, "character": 0}}

    def change(text: str, replaced: int) -> None:
        span = {"start": end, "end": end | {"character": end["character"] + replaced}}
        client.send(
            "textDocument/didChange", {"textDocument": {"uri": uri}, "contentChanges": [{"range": span, "text": text}]}
        )

    def stop(name: str, start: float) -> None:
        client.receive()
        times.setdefault(name, []).append((time.perf_counter() - start) * 1000)

    for _ in range(REPEATS):
        start = time.perf_counter()
        change(" + (", 0)
        stop("diagnostics after a change that breaks the syntax", start)
        start = time.perf_counter()
        change(" + ", 4)
        stop("diagnostics after another change", start)
        start = time.perf_counter()
        change(" + m", 3)
        position = end | {"character": end["character"] + 4}
        client.send("textDocument/completion", {"textDocument": {"uri": uri}, "position": position}, id=1)
        stop("completion right after its first letter", start)
        client.receive()
        change("", 4)
        client.receive()
        start = time.perf_counter()
        client.send("textDocument/completion", everything, id=2)
        stop("completion of all names", start)
    return times


def main() -> None:
    client = Client(sys.argv[1] if len(sys.argv) > 1 else ".build/release/weir")
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "modules").mkdir()
        Path(folder, "modules/weights.dos").write_text("module weights\ndef weight(x): sqrt(x)\n")
        uri = Path(folder, "main.dos").as_uri()
        client.send("initialize", {"capabilities": {}}, id=0)
        client.receive()
        text = "use weights\n" + "".join(BLOCK.format(n=n) for n in range(500))
        client.send("textDocument/didOpen", {"textDocument": {"uri": uri, "text": text}})
        assert json.loads(client.receive())["params"]["diagnostics"] == []
        for name, times in measure(client, uri).items():
            slow = statistics.quantiles(times, n=20)[-1]
            print(f"{name}: median {statistics.median(times):.1f} ms, 95th percentile {slow:.1f} ms")
    client.process.stdin.close()
    client.process.wait()


if __name__ == "__main__":
    main()
