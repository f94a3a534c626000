"""Runs commands one after the other, each as a script under its own terminal."""
import os
import re
import signal
import tempfile
import time
from pathlib import Path

from terminal import Terminal, until

SUCCEEDS = "exits with 0"
STARTS = "starts"
WAITS = "waits for input"
NOT_ENDED = "does not end"
NOT_STARTED = "does not start"

# A reader of the manual lets a new peer link before typing the next command. This only spares repetitions (manual.py).
QUIET_SECONDS = 1
MAX_QUIET_WAITS = 4


class Shell:
    def __init__(self) -> None:
        self.scripts = Path(tempfile.mkdtemp())
        self.variables = self.scripts / "variables"
        self.variables.touch()
        self.terminals: list[Terminal] = []
        self.staying: list[Terminal] = []

    def run(self, command: str, ready_pattern: str | None = None) -> tuple[str, str]:
        """Returns the outcome and the output. With a pattern, the command keeps running once it has printed a match."""
        script = self.scripts / f"{len(self.terminals)}.sh"
        is_export = command.startswith("export ")
        keep_variables = f" && export -p > {self.variables}" if is_export else ""
        script.write_text(f"source {self.variables}\nset -o pipefail\n{command}{keep_variables}\nexit\n", encoding="utf-8")
        terminal = Terminal(script)
        self.terminals.append(terminal)
        outcome = wait_for_end(terminal) if ready_pattern is None else wait_for_start(terminal, ready_pattern)
        if is_export and terminal.text.strip():
            # The command export succeeds even if the command in its value has failed.
            outcome = "prints an error"
        if outcome == STARTS:
            self.staying.append(terminal)
        return outcome, terminal.text

    def prepare(self, command: str, ready_pattern: str | None = None) -> None:
        outcome, output = self.run(command, ready_pattern)
        if outcome not in (SUCCEEDS, STARTS):
            raise RuntimeError(f"the preparation '{command}' {outcome}: {output}")

    def settle(self) -> str:
        """Lets the latest command finish its start, which can still fail, and returns its outcome."""
        self.wait_until_quiet()
        code = self.staying[-1].process.poll()
        return f"exits with {code}" if code else STARTS

    def wait_until_quiet(self) -> None:
        for _ in range(MAX_QUIET_WAITS):
            before = [len(terminal.received) for terminal in self.staying]
            time.sleep(QUIET_SECONDS)
            if before == [len(terminal.received) for terminal in self.staying]:
                return

    def stop_latest(self) -> None:
        self.staying.pop().stop()


def wait_for_end(terminal: Terminal) -> str:
    is_decided = until(lambda: terminal.has_ended() or terminal.is_reading())
    if terminal.has_ended():
        return f"exits with {terminal.process.returncode}"
    terminal.stop(signal.SIGKILL)
    until(terminal.has_ended)
    return WAITS if is_decided else NOT_ENDED


def wait_for_start(terminal: Terminal, pattern: str) -> str:
    is_decided = until(lambda: terminal.has_ended() or re.search(pattern, terminal.text, re.MULTILINE))
    if terminal.has_ended():
        return f"exits with {terminal.process.returncode}"
    return STARTS if is_decided else NOT_STARTED


def install_pigeon(dll: Path) -> None:
    """Puts a version's tool on the PATH. As an installed tool is, it is a child of the script."""
    wrapper = Path(tempfile.mkdtemp(), "pigeon")
    wrapper.write_text(f"#!/bin/sh\nexec dotnet '{dll}' \"$@\"\n", encoding="utf-8")
    wrapper.chmod(0o755)
    os.environ["PATH"] = f"{wrapper.parent}:{os.environ['PATH']}"
