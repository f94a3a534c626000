"""usage:
  .ci/run quick AREA       one feature's tests, and the layer check
  .ci/run                  the checks for every commit
  .ci/run full             every suite that has not yet passed with its present inputs
  .ci/run full SUITE...    these suites again; a name can contain *
  .ci/run status           each suite's last result, and whether it is current or stale"""
import fcntl
import fnmatch
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from typing import NoReturn

import suites
from repository import OUTPUT, revision
from results import Result, Results
from runner import Run, Suite, run_all, stop
from snapshot import Snapshot

RESULTS = OUTPUT / "results.json"
MAX_PRINTED_LINES = 200


def main(arguments: list[str]) -> bool:
    match arguments:
        case []:
            return check_and_record(suites.commit(), Results(RESULTS), Snapshot())
        case ["quick", area] if area.lower() in suites.areas():
            return check(suites.quick(area.lower()))
        case ["quick"]:
            refuse(f"give an area: {', '.join(sorted(suites.areas()))}")
        case ["quick", *given]:
            refuse(f"'{' '.join(given)}' is not an area; use one of: {', '.join(sorted(suites.areas()))}")
        case ["full", *patterns]:
            return check_full(suites.full(), patterns, Results(RESULTS), Snapshot())
        case ["status"]:
            return show_status(suites.full(), suites.commit(), Results(RESULTS), Snapshot())
        case ["--help" | "-h"]:
            print(__doc__)
            return True
        case _:
            refuse(f"unknown arguments '{' '.join(arguments)}'\n{__doc__}")


def check_full(everything: list[Suite], patterns: list[str], results: Results, snapshot: Snapshot) -> bool:
    if patterns:
        due = select(everything, patterns)
    else:
        due = [suite for suite in everything if not results.has_passed(suite.name, snapshot.key(suite))]
        print(f"{len(everything) - len(due)} of {len(everything)} suites have already passed with their present inputs", flush=True)
    return check_and_record(due, results, snapshot) and not any(suite.skip_reason for suite in due)


def check_and_record(selected: list[Suite], results: Results, snapshot: Snapshot) -> bool:
    """The snapshot precedes the build, so an edit between the build and a suite's start also voids that suite's result."""
    commit = revision()

    def record(run: Run) -> None:
        seconds = round(run.seconds)
        if snapshot.was_edited(run.suite.inputs):
            print(f"The inputs of {run.suite.name} were edited during the run, so its result is stale")
            key = None
        else:
            key = snapshot.key(run.suite)
        results.record(run.suite.name, Result(run.result, commit, seconds, key))

    return check(selected, record)


def select(everything: list[Suite], patterns: list[str]) -> list[Suite]:
    names = [suite.name for suite in everything]
    for pattern in patterns:
        if not fnmatch.filter(names, pattern):
            refuse(f"'{pattern}' is not a suite; use one of: {', '.join(names)}")
    return [suite for suite in everything if any(fnmatch.fnmatch(suite.name, pattern) for pattern in patterns)]


def show_status(everything: list[Suite], commit_tier: list[Suite], results: Results, snapshot: Snapshot) -> bool:
    keys = {suite.name: snapshot.key(suite) for suite in everything}
    width = max(map(len, keys))
    for name, key in keys.items():
        print(f"{name:{width}}  {results.describe(name, key)}")
    passed = {name for name, key in keys.items() if results.has_passed(name, key)}
    for title, tier in ("Commit", commit_tier), ("Full", everything):
        count = sum(suite.name in passed for suite in tier)
        print(f"{title} tier: {count} of {len(tier)} suites have passed with their present inputs")
    return len(passed) == len(everything)


def check(selected: list[Suite], record: Callable[[Run], None] = lambda _: None) -> bool:
    started = time.monotonic()
    runnable = [suite for suite in selected if not suite.skip_reason]
    failed: list[Run] = []

    def report(run: Run) -> None:
        record(run)
        print_outcome(run)
        if run.result != "passed":
            failed.append(run)

    OUTPUT.mkdir(parents=True, exist_ok=True)
    with (OUTPUT / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            refuse("another .ci/run is using this checkout's build; wait for it, or use another clone")
        prepare(runnable)
        run_all(runnable, OUTPUT / "logs", report)

    for suite in selected:
        if suite.skip_reason:
            print(f"{suite.name} was skipped: {suite.skip_reason}")
    for run in failed:
        print(f"{run.suite.name} {run.result}: {run.log}")
    print(f"Finished after {time.monotonic() - started:.0f} s")
    print(f"Suites: {len(runnable) - len(failed)} passed, {len(failed)} failed, {len(selected) - len(runnable)} skipped")
    return not failed


def prepare(selected: list[Suite]) -> None:
    needs = sorted({need for suite in selected for need in suite.needs})
    if not needs:
        return
    print(f"== preparing {', '.join(needs)}", flush=True)
    process = subprocess.Popen([".ci/prepare", *needs], stdin=subprocess.DEVNULL, start_new_session=True)
    try:
        if process.wait() != 0:
            sys.exit("The preparation failed, so no suite has run")
    except KeyboardInterrupt:
        stop(process)
        raise


def print_outcome(run: Run) -> None:
    lines = run.log.read_text(encoding="utf-8", errors="replace").splitlines()
    if run.result == "passed":
        shown = [line for line in lines if re.match(r"Passed!|Skipped!|ok | +Skipped ", line)]
    else:
        # dotnet test reports failures as they happen, and scripts at their end.
        first_failure = next((index for index, line in enumerate(lines) if line.startswith("  Failed ")), -MAX_PRINTED_LINES)
        shown = lines[first_failure:]
    for line in shown[:MAX_PRINTED_LINES]:
        print(line)
    print(f"== {run.suite.name}: {run.result} after {run.seconds:.0f} s", flush=True)


def refuse(message: str) -> NoReturn:
    print(message, file=sys.stderr)
    sys.exit(2)


if __name__ == "__main__":
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # nohup ignores it
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    try:
        sys.exit(0 if main(sys.argv[1:]) else 1)
    except KeyboardInterrupt:
        print("Interrupted", file=sys.stderr)
        sys.exit(130)
