#!/usr/bin/env python3
"""Checks that the comparison reports the regressions that 0.6.0 was released with (docs/internals/release-comparison.md).

    tests/Release/comparison/self_test.py OLD NEW

OLD is 0.5.0 and NEW is 0.6.0, as for compare.py. Exit 0: with no intended differences, each regression is among the failures.
"""
import sys
import tempfile
from pathlib import Path

from compare import observe, part_of
from differences import find_failures
from versions import Version

# Each input, and a part of its result on 0.6.0.
REGRESSIONS = {
    "docs/documents.md: pigeon store import backup.jsonl --node http://127.0.0.1:8081": "waits for input",
    "docs/managed-networks.md: pigeon invite --name shop-31 --replace --node http://127.0.0.1:8080 > shop-31.txt": "waits for input",
    "projects: TestsWithFixture": "build copies: nothing",
    "messages: NewWrapperForEachCall, Newtonsoft.Json": "Amounts = []",
    "messages: NewWrapperForEachCall, System.Text.Json": "Amounts = []",
    "messages: EffectInInitializer, Newtonsoft.Json": "sending runs: the initializer",
    "messages: EffectInConstructor, System.Text.Json": "sending runs: the constructor",
}


def is_reported(name: str, result: str, failure: str) -> bool:
    lines = failure.splitlines()
    return f"input: {name}" in lines and any(line.startswith("+ ") and result in line for line in lines)


if len(sys.argv) != 3:
    sys.exit(__doc__)
with tempfile.TemporaryDirectory(prefix="compare-") as work:
    parts = sorted({part_of(name) for name in REGRESSIONS})
    observations = observe(Version(sys.argv[1], Path(work, "old")), Version(sys.argv[2], Path(work, "new")), parts, listed={})

failures = find_failures(observations, listed={})
problems = list(observations.errors)
for name, result in REGRESSIONS.items():
    if any(is_reported(name, result, failure) for failure in failures):
        print(f"ok   reported: {name}: {result}")
    else:
        problems.append(f"not reported: {name}: {result}; its results are {observations.old.get(name)} and {observations.new.get(name)}")
if problems:
    sys.exit("\n".join(f"FAIL {problem}" for problem in problems))
