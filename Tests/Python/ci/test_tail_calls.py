"""`.ci/tail-calls` finds the miscompiled tail call, and accepts the forms that are right."""

import platform
import subprocess
from pathlib import Path

import pytest

CHECK = Path(__file__).parents[3] / ".ci/tail-calls"
pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="the check reads code for x86-64")

# The loop needs so many registers that the optimiser takes the error register too.
PROGRAM = """
struct Failure: Error {}
@inline(never) public func copy(_ a: UnsafeMutablePointer<Int>, _ b: UnsafeMutablePointer<Int>, _ n: Int) throws {
  if n < 0 { throw Failure() }
  var (p, q, r, s, t, u, v, w) = (a[0], a[1], a[2], a[3], a[4], a[5], a[6], a[7])
  var (x, y, z, k, l, m) = (a[8], a[9], a[10], a[11], a[12], a[13])
  for i in 0..<n {
    p = p &* q &+ i; q &*= r; r &*= s; s &*= t; t &*= u; u &*= v; v &*= w
    w &*= x; x &*= y; y &*= z; z &*= k; k &*= l; l &*= m; m = m &* p | 1
  }
  a[0] = p ^ q ^ r ^ s ^ t ^ u ^ v ^ w ^ x ^ y ^ z ^ k ^ l ^ m
  b.update(from: a, count: n)
}
let a = UnsafeMutablePointer<Int>.allocate(capacity: 100)
a.initialize(repeating: 3, count: 100)
do { try copy(a, a + 50, 5 + CommandLine.arguments.count) } catch { fatalError("\\(error)") }
"""


def check(binary: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([CHECK, binary], capture_output=True, text=True, timeout=120)


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    ("code", "is_bad"),
    [
        ("", False),
        ("mov %rdi, %r12", True),
        ("mov %rdi, %r12; xor %r12d, %r12d", False),
        ("push %r12; mov %rdi, %r12; pop %r12", False),
        ("mov %r12, %rbx; mov %rdi, %r12; call abs@PLT; mov %rbx, %r12", False),
        ("mov %r12, %rax; mov %rdi, %r12; call abs@PLT; mov %rax, %r12", True),
        ("mov %r12, -8(%rsp); inc %r12d; mov -8(%rsp), %r12", False),
        ("mov %r12, -8(%rsp); inc %r12d", True),
        ("test %rdi, %rdi; je 1f; mov %rdi, %r12; 1: nop", True),
        ("test %rdi, %rdi; jne 1f; mov %rdi, %r12; ret; 1: nop", False),
        ("jmp *%rax; 1: jmp 2f; mov %rdi, %r12; 2: nop", True),
    ],
)
def test_forms_of_a_tail_call(tmp_path: Path, code: str, is_bad: bool) -> None:
    lines = [".text", '"$sSample":', code, "jmp memmove@PLT", '.size "$sSample", . - "$sSample"']
    (tmp_path / "sample.s").write_text("\n".join(lines) + "\n")
    subprocess.run(["clang", "-shared", "-nostdlib", "sample.s", "-o", "sample.so"], cwd=tmp_path, check=True)
    run = check(tmp_path / "sample.so")
    assert (run.returncode, "$sSample" in run.stdout) == (int(is_bad), is_bad), run.stderr
    assert "1 functions" in run.stdout


def test_a_swift_program_is_reported_if_and_only_if_it_crashes(tmp_path: Path) -> None:
    (tmp_path / "main.swift").write_text(PROGRAM)
    subprocess.run(["swiftc", "-O", "main.swift", "-o", "main"], cwd=tmp_path, check=True)
    crashes = subprocess.run([tmp_path / "main"], env={"SWIFT_BACKTRACE": "enable=no"}, capture_output=True).returncode
    assert check(tmp_path / "main").returncode == int(bool(crashes))


def test_a_stripped_binary_does_not_pass() -> None:
    run = check(Path("/bin/sh"))
    assert run.returncode == 1 and "before it is stripped" in run.stderr
