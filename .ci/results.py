"""The last result of each suite of the full tier."""
import json
import os
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass(frozen=True)
class Result:
    result: str
    commit: str
    seconds: int


class Results:
    def __init__(self, file: Path) -> None:
        self.file = file
        try:
            saved = json.loads(file.read_bytes()) if file.exists() else {}
            self.by_suite = {suite: Result(**fields) for suite, fields in saved.items()}
        except (ValueError, TypeError, AttributeError) as error:
            raise SystemExit(f"{file} cannot be read ({error}); delete it to run all suites again") from error

    def has_passed(self, suite: str, commit: str) -> bool:
        last = self.by_suite.get(suite)
        return last is not None and last.result == "passed" and last.commit == commit

    def record(self, suite: str, result: Result) -> None:
        self.by_suite[suite] = result
        draft = self.file.with_suffix(".new")
        with draft.open("w", encoding="utf-8") as output:
            json.dump({name: asdict(last) for name, last in self.by_suite.items()}, output, indent=2)
            output.flush()
            os.fsync(output.fileno())
        draft.replace(self.file)

    def describe(self, suite: str) -> str:
        last = self.by_suite.get(suite)
        return f"{suite:24} {last.result:9} {last.seconds:6} s  {last.commit}" if last else f"{suite:24} not run"
