"""A host program that runs each script of a JSON file with a time limit, and prints its index first.

    python limited_host.py FILE FIRST_INDEX

The system ends it with SIGPROF if a script goes on for long after its limit. The limit counts processor time, so other
programs on the machine do not cause that.
"""

import contextlib
import itertools
import json
import os
import signal
import sys
import threading
import time

import weir


def connect(job, number):
    session = weir.connect(f"home{sys.argv[2]}_{number}", config={"maxMemSize": job["gigabytes"]})
    session.run(job["prelude"])
    return session


def run(session, script, seconds):
    """Returns the message of the script's error, or an empty string."""
    is_done, start = threading.Event(), time.process_time()

    def watch():
        while not is_done.wait(0.005):
            if time.process_time() - start > seconds:
                session.interrupt()

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        # The timeout ends the scripts that wait.
        session.run(script, timeout=3)
    except weir.Error as error:
        return str(error)
    finally:
        is_done.set()
        watcher.join()
        session.run("0")
    return ""


def main():
    with open(sys.argv[1]) as file:
        job = json.load(file)
    report, numbers = os.fdopen(os.dup(1), "w", buffering=1), itertools.count()
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    session = connect(job, next(numbers))
    for index, (script, seconds) in list(enumerate(job["scripts"]))[int(sys.argv[2]) :]:
        print(index, file=report)
        signal.setitimer(signal.ITIMER_PROF, seconds + job["grace"])
        message = run(session, job["before_each"] + script + "\n0", seconds)
        signal.setitimer(signal.ITIMER_PROF, 0)
        # A sample may leave shared objects, databases and users, which would stop the next one before its call.
        if any(words in message for words in ("already", "exists", "nodes at once")):
            with contextlib.suppress(weir.Error):
                session.close()
            session = connect(job, next(numbers))
            signal.setitimer(signal.ITIMER_PROF, seconds + job["grace"])
            run(session, job["before_each"] + script + "\n0", seconds)
            signal.setitimer(signal.ITIMER_PROF, 0)
    print("end", file=report)
    os._exit(0)


main()
