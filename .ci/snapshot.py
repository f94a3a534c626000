"""Hashes the inputs of suites. As a program, it prints the hash of the common files and of the paths in its arguments."""
import functools
import hashlib
import json
import os
import stat
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from inputs import Inputs
from repository import ROOT, files
from runner import Suite

# Variables of the caller that choose the tests' seeds and sizes, or change the product's behaviour.
TEST_VARIABLES = ("PIGEON_", "PEERPIGEON_", "ISOLATION_", "DRILL_", "FLEET_")


class FileState(NamedTuple):
    content_hash: str
    is_executable: bool
    written_at: int


class Snapshot:
    """The files of a checkout at one moment."""

    def __init__(self, root: Path = ROOT) -> None:
        self.root = root
        self.states: dict[str, FileState] = {}
        for file in files(root=root):
            try:
                self.states[str(file)] = state_of(root / file)
            except FileNotFoundError:
                continue  # deleted since it was listed

    def key(self, suite: Suite) -> str:
        """A result is current as long as this stays the same. It is the same in every clone."""
        inherited = {name: value for name, value in os.environ.items() if name.startswith(TEST_VARIABLES)}
        invocation = json.dumps([suite.command, inherited | suite.environment], sort_keys=True, ensure_ascii=False)
        return hash_of([invocation.replace(f"{self.root}/", ""), self.hash(suite.inputs)])

    def hash(self, inputs: Inputs) -> str:
        contents = [(file, state.content_hash, state.is_executable) for file, state in self.select(inputs).items()]
        return hash_of([sdk_version(), contents])

    def was_edited(self, inputs: Inputs) -> bool:
        """An edit counts even if it was undone, because a build may have read the file in between."""
        return Snapshot(self.root).select(inputs) != self.select(inputs)

    def select(self, inputs: Inputs) -> dict[str, FileState]:
        return {file: state for file, state in self.states.items() if file in inputs}


def state_of(file: Path) -> FileState:
    status = file.stat()
    return FileState(hashlib.sha256(file.read_bytes()).hexdigest(), bool(status.st_mode & stat.S_IXUSR), status.st_mtime_ns)


def hash_of(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()[:16]


@functools.cache
def sdk_version() -> str:
    return subprocess.run(["dotnet", "--version"], cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


if __name__ == "__main__":
    print(Snapshot().hash(Inputs(frozenset(sys.argv[1:]))))
