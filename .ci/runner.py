"""Runs suites as child processes."""
import contextlib
import functools
import os
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from inputs import EVERYTHING, Inputs

# Most suites wait for timers and processes in real time, so they must not starve each other.
MAX_CONCURRENT_SUITES = 2

# A lab needs time to remove its network namespaces.
STOP_SECONDS = 30


@dataclass(frozen=True)
class Suite:
    name: str
    command: list[str]
    needs: frozenset[str] = frozenset()  # arguments of .ci/prepare
    environment: dict[str, str] = field(default_factory=dict)
    inputs: Inputs = EVERYTHING  # an edit to any other file keeps its result
    runs_alone: bool = False
    downloads: bool = False  # otherwise it gets a network namespace with only loopback
    skip_reason: str | None = None
    hang_guard: float = 1800  # seconds


class Run:
    """A suite's process group, whose output goes to a log file."""

    def __init__(self, suite: Suite, logs: Path) -> None:
        self.suite = suite
        self.log = logs / f"{suite.name}.log"
        self.has_hung = False
        self.started = time.monotonic()
        command = suite.command if suite.downloads else loopback_only() + suite.command
        with self.log.open("wb") as output:
            self.process = subprocess.Popen(
                command, env=os.environ | suite.environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)

    @property
    def seconds(self) -> float:
        return time.monotonic() - self.started

    @property
    def result(self) -> str:
        if self.has_hung:
            return "timed out"
        return "passed" if self.process.returncode == 0 else "failed"

    def has_ended(self) -> bool:
        if self.process.poll() is None and self.seconds > self.suite.hang_guard:
            self.has_hung = True
            stop(self.process)
        return self.process.returncode is not None


def run_all(suites: list[Suite], logs: Path, report: Callable[[Run], None]) -> None:
    """Starts the suites in order, and reports each as it ends. An interruption stops the running ones without reporting them."""
    logs.mkdir(parents=True, exist_ok=True)
    waiting = list(suites)
    running: list[Run] = []
    try:
        while waiting or running:
            while waiting and can_start(waiting[0], [run.suite for run in running]):
                print(f"== {waiting[0].name}: started", flush=True)
                running.append(Run(waiting.pop(0), logs))
            time.sleep(0.1)
            for run in [run for run in running if run.has_ended()]:
                stop(run.process)  # a failed suite can leave children behind
                running.remove(run)
                report(run)
    finally:
        stop(*(run.process for run in running))


def can_start(suite: Suite, running: list[Suite]) -> bool:
    if not running:
        return True
    return len(running) < MAX_CONCURRENT_SUITES and not any(one.runs_alone for one in [suite, *running])


def stop(*leaders: subprocess.Popen[bytes]) -> None:
    """Ends process groups."""
    try:
        signal_groups(leaders, signal.SIGTERM)
        for leader in leaders:
            with contextlib.suppress(subprocess.TimeoutExpired):
                leader.wait(STOP_SECONDS)
    finally:
        signal_groups(leaders, signal.SIGKILL)
        for leader in leaders:
            leader.wait()


def signal_groups(leaders: tuple[subprocess.Popen[bytes], ...], number: int) -> None:
    for leader in leaders:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(leader.pid, number)


@functools.cache
def loopback_only() -> list[str]:
    """The prefix that runs a command in a new network namespace; empty if the system does not permit that."""
    for kind in "-n", "-rn":
        prefix = ["unshare", kind, "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        with contextlib.suppress(FileNotFoundError):
            if subprocess.run([*prefix, "true"], check=False, capture_output=True).returncode == 0:
                return prefix
    print("unshare -n is not available, so the tests can see this machine's networks", flush=True)
    return []
