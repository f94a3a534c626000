"""The last result of each suite."""
import json
import os
import sys
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass(frozen=True)
class Result:
    result: str
    commit: str
    seconds: int
    key: str | None = None  # None if the tested inputs are not known


class Results:
    def __init__(self, file: Path) -> None:
        self.file = file
        try:
            saved = json.loads(file.read_bytes()) if file.exists() else {}
            self.by_suite = {suite: Result(**fields) for suite, fields in saved.items()}
        except (ValueError, TypeError, AttributeError) as error:
            print(f"{file} cannot be read ({error}), so no suite counts as passed", file=sys.stderr)
            self.by_suite = {}

    def has_passed(self, suite: str, key: str) -> bool:
        last = self.by_suite.get(suite)
        return last is not None and last.result == "passed" and last.key == key

    def record(self, suite: str, result: Result) -> None:
        self.by_suite[suite] = result
        draft = self.file.with_suffix(".new")
        with draft.open("w", encoding="utf-8") as output:
            json.dump({name: asdict(last) for name, last in self.by_suite.items()}, output, indent=2)
            output.flush()
            os.fsync(output.fileno())
        draft.replace(self.file)

    def describe(self, suite: str, key: str) -> str:
        last = self.by_suite.get(suite)
        if last is None:
            return "not run"
        validity = "current" if last.key == key else "stale"
        return f"{last.result:9} {validity:7} {last.seconds:6} s  {last.commit}"
