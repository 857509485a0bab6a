"""The scheduled jobs of a server and their results agree with a model of `docs/deploying.md`, through restarts."""

import random
import re
import shutil
import subprocess
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

import running
from process import ANSWER_SECONDS, BINARY
from running import Mismatch
from sessions.runners import Client

HISTORIES = 1
OPERATIONS = {"schedule": 6, "replace": 4, "delete": 3, "remove_owner": 1.5, "create_owner": 2, "lock": 3}
OPERATIONS |= {"restart": 1, "kill": 1, "backup": 1, "recover": 1, "declare": 1, "log_in": 2}
# The first three ids compete for one file name, and the last is too long for one.
IDS = ["a b", "a/b", "a_b-2", "x" * 300]
ADMINISTRATORS = ["admin", "root"]
USERS = ["ann", "bob"]
PASSWORD = "secret1"


def scheduling(job_id: str, number: int) -> str:
    return f'scheduleJob("{job_id}", "{number}", add{{{number}, 0}}, 12:00m, 2000.01.01, 2200.01.01, "D")'


def require(kind: str, found: object, expected: object) -> None:
    if found != expected:
        raise Mismatch(kind, f"got {found}, expected {expected}")


class Server:
    """`weir serve` with a password file, and one connection for each user."""

    def __init__(self):
        self.directory = Path(tempfile.mkdtemp(prefix="weir-history-"))
        (self.directory / "password").write_text(PASSWORD)
        self.script: list[str] = []
        self.clients: dict[str, Client] = {}
        self.start()

    def start(self, script: str = "", due_in: float = 3600) -> None:
        """Starts in a time zone in which noon is at least `due_in` seconds ahead."""
        self.script.append(f"// start {due_in} seconds before noon {script}")
        (self.directory / "start.dos").write_text(script)
        self.noon = int(time.time() + due_in) + 1
        zone = time.strftime("TZ=ZZZ%H:%M:%S", time.gmtime(self.noon - 43200))
        options = ["--home", "home", "--password-file", "password", "--port", "0", "--rest-port", "off"]
        with (self.directory / "log").open("w") as log:
            command = ["env", zone, BINARY, "serve", "start.dos", *options]
            self.child = subprocess.Popen(command, cwd=self.directory, stdout=subprocess.PIPE, stderr=log, text=True)
        address = re.search(r":(\d+)", self.child.stdout.readline())
        self.notices = (self.directory / "log").read_text()
        assert address, self.notices
        self.port = int(address[1])

    def stop(self, kill: bool) -> None:
        self.script.append("// SIGKILL" if kill else "// SIGTERM")
        self.child.kill() if kill else self.child.terminate()
        for user in list(self.clients):
            self.disconnect(user)
        self.child.communicate(timeout=ANSWER_SECONDS)
        assert kill or self.child.returncode == 0

    def disconnect(self, user: str) -> None:
        if user in self.clients:
            self.clients.pop(user).close()

    def ask(self, text: str, user: str = "admin") -> str:
        if user not in self.clients:
            self.clients[user] = Client(self.port, user, PASSWORD)
        return self.clients[user].require(text)

    def run(self, text: str, user: str = "admin") -> str:
        self.script.append(f"{text} // as {user}")
        return self.ask(text, user)

    def rows(self, table: str, columns: list[str], user: str = "admin") -> list[tuple[str, ...]]:
        joined = ' + "|" + '.join(f"row.{column}" for column in columns)
        text = self.ask(f's = ""; for (row in {table}) {{ s += {joined} + ";" }}; s', user)
        return sorted(tuple(row.split("|")) for row in text.split(";")[:-1])

    def command(self, *words: str) -> None:
        self.script.append(f"// weir {' '.join(words)}")
        ended = subprocess.run([BINARY, *words], cwd=self.directory, capture_output=True, timeout=ANSWER_SECONDS)
        assert ended.returncode == 0, ended

    def close(self) -> None:
        if self.child.returncode is None:
            self.stop(kill=True)
        shutil.rmtree(self.directory)


@dataclass
class Job:
    owner: str
    number: int
    """The description and the result."""
    is_stored: bool = True
    is_restored: bool = False
    is_orphan: bool = False


class JobHistory:
    def __init__(self, seed: int):
        always = OPERATIONS if seed % 2 else ["schedule", "kill", "create_owner"]
        self.weights = running.swarm(random.Random(seed), OPERATIONS, always)
        self.process = Server()
        self.jobs: dict[str, Job] = {}
        self.is_locked = dict.fromkeys(ADMINISTRATORS, False)

    def apply(self, operation: str, chance: random.Random) -> bool:
        if getattr(self, operation)(chance) is False:
            return False
        for user in {"admin", *self.process.clients}:
            visible = [(key, job.owner, str(job.number)) for key, job in self.jobs.items() if self.sees(user, job)]
            listed = self.process.rows("getScheduledJobs()", ["jobId", "userId", "jobDesc"], user)
            require("the list of jobs", listed, sorted(visible))
        return True

    def sees(self, user: str, job: Job) -> bool:
        return user in (*ADMINISTRATORS, job.owner)

    def may_run(self, job: Job) -> bool:
        return not job.is_orphan and not self.is_locked[job.owner]

    def active_users(self) -> list[str]:
        return sorted({*ADMINISTRATORS, *self.process.clients})

    def log_in(self, chance: random.Random) -> bool:
        """A login is an operation of its own, because hashing the password of an account is slow."""
        if (user := chance.choice(USERS)) in self.process.clients or self.is_locked.get(user, True):
            return False
        self.process.run('""', user)
        return True

    def add(self, user: str, wanted: str, number: int) -> None:
        given, former = self.process.run(scheduling(wanted, number), user), self.jobs.get(wanted)
        if former is None or (former.is_restored and former.owner == user):
            require("the id", given, wanted)
        elif given in self.jobs or not given.startswith(wanted):
            raise Mismatch("the id", f"{given} is no free id with a suffix")
        self.jobs[given] = Job(user, number)

    def schedule(self, chance: random.Random) -> None:
        self.add(chance.choice(self.active_users()), chance.choice(IDS), chance.getrandbits(30))

    def replace(self, chance: random.Random) -> bool:
        if keys := [key for key, job in self.jobs.items() if job.is_restored and job.owner in self.active_users()]:
            key = chance.choice(keys)
            self.add(self.jobs[key].owner, key, chance.getrandbits(30))
        return bool(keys)

    def delete(self, chance: random.Random) -> None:
        user, key = chance.choice(self.active_users()), chance.choice([*self.jobs, IDS[0]])
        error = self.process.run(f's = ""; try {{ deleteScheduledJob("{key}") }} catch (e) {{ s = e[1] }}; s', user)
        require("the success of a deletion", not error, key in self.jobs and self.sees(user, self.jobs[key]))
        if not error:
            del self.jobs[key]

    def create_owner(self, chance: random.Random) -> bool:
        if (user := chance.choice(USERS)) in self.is_locked:
            return False
        self.process.run(f'createUser("{user}", "{PASSWORD}"); ""')
        self.is_locked[user] = False
        self.add(user, chance.choice(IDS), chance.getrandbits(30))
        return True

    def remove_owner(self, chance: random.Random) -> bool:
        if (user := chance.choice(USERS)) not in self.is_locked:
            return False
        self.process.disconnect(user)
        self.process.run(f'deleteUser("{user}"); ""')
        del self.is_locked[user]
        for job in self.jobs.values():
            job.is_orphan |= job.owner == user
        return True

    def lock(self, chance: random.Random) -> bool:
        if (user := chance.choice(USERS)) not in self.is_locked:
            return False
        self.process.disconnect(user)
        self.process.run(f'{"unlockUser" if self.is_locked[user] else "lockUser"}("{user}"); ""')
        self.is_locked[user] ^= True
        return True

    def start(self, script: str = "", due_in: float = 3600) -> None:
        self.process.start(script, due_in)
        self.jobs = {key: job for key, job in self.jobs.items() if job.is_stored}
        for job in self.jobs.values():
            job.is_restored = True
        reported = set(re.findall(r"scheduled job (.*) does not run", self.process.notices))
        require("the jobs that may not run", reported, {key for key, job in self.jobs.items() if not self.may_run(job)})

    def restart(self, _: random.Random) -> None:
        self.process.stop(kill=False)
        self.start()

    def kill(self, _: random.Random | None = None, script: str = "", due_in: float = 3600) -> None:
        self.process.stop(kill=True)
        self.start(script, due_in)

    def declare(self, chance: random.Random) -> bool:
        """The start-up script schedules a job, which replaces a stored one and is not stored itself."""
        if (key := chance.choice(IDS)) in self.jobs and self.jobs[key].owner != "admin":
            return False
        self.kill(script=scheduling(key, 0))
        self.jobs[key] = Job("admin", 0, is_stored=False)
        return True

    def start_in_copy(self, *words: str) -> None:
        self.process.stop(kill=True)
        self.process.command(*words)
        shutil.rmtree(self.process.directory / "home")
        (self.process.directory / "copy").rename(self.process.directory / "home")
        self.start()

    def backup(self, _: random.Random) -> None:
        self.start_in_copy("backup", "copy", "--home", "home")

    def recover(self, _: random.Random) -> None:
        self.start_in_copy("recover", "home", "copy")

    def results(self) -> set[tuple[str, ...]]:
        runs = self.process.rows("getRecentJobs()", ["jobId", "userID"])
        return {(user, self.process.ask(f'string(getJobReturn("{key}", true))')) for key, user in runs}

    def finish(self) -> None:
        """Lets the jobs run, and reads their results before and after a kill."""
        self.add("admin", "last", 1)
        for due_in in (0.2, 2, 6, 20):
            self.kill(due_in=due_in)
            # A slow start may have missed noon.
            if time.time() < self.process.noon:
                break
        expected = {(job.owner, str(job.number)) for job in self.jobs.values() if self.may_run(job)}
        deadline = time.monotonic() + ANSWER_SECONDS
        while not self.results() >= expected and time.monotonic() < deadline:
            time.sleep(0.05)
        require("the results", self.results(), expected)
        self.kill()
        require("the stored results", self.results(), expected)
        self.process.stop(kill=False)
        self.process.command("verify", "home")


def test_jobs_survive_their_histories(capsys):
    coverage = running.check(JobHistory, OPERATIONS, HISTORIES)
    with capsys.disabled():
        print(f"\nscheduled jobs: {coverage}")
    assert coverage.histories < 20 or not coverage.unseen_operations()
