#!/usr/bin/env python3
"""Runs the same inputs on two versions, and compares the results (docs/internals/release-comparison.md).

    tests/Release/comparison/compare.py OLD NEW [PART...]

OLD and NEW are directories with a built pigeon.dll, each followed by @COMMIT unless it is a build of the working tree.
A part is messages, projects, manual, or a page of the old manual, such as README.md. The default is all three.
Exit 0: the results differ exactly as differences/VERSION.txt lists them for the old version.
"""
import os
import sys
import tempfile
from collections import Counter
from pathlib import Path

import manual
import messages
import projects
from differences import Intended, Observations, find_failures, is_as_listed, read_list
from precompiled import precompile
from versions import Version

PARTS = ["messages", "projects", "manual"]

# The processes are too short-lived to repay optimized code, and too many to let their threads spin.
os.environ |= {"DOTNET_TC_CallCounting": "0", "DOTNET_TieredPGO": "0", "DOTNET_EnableWriteXorExecute": "0", "DOTNET_EnableDiagnostics": "0"}
os.environ |= {"DOTNET_ThreadPool_UnfairSemaphoreSpinLimit": "0"}
os.environ |= {"DOTNET_NOLOGO": "1", "DOTNET_CLI_TELEMETRY_OPTOUT": "1", "DOTNET_CLI_UI_LANGUAGE": "en"}


def observe(old: Version, new: Version, parts: list[str], listed: dict[str, Intended]) -> Observations:
    observations = Observations()
    if "messages" in parts:
        observations.update(messages.observe(old, new))
    if "projects" in parts:
        observations.update(projects.observe(old, new))
    if "manual" in parts:
        precompile(old)
        precompile(new)
    pages = manual.pages_of(old) if "manual" in parts else [part for part in parts if part not in PARTS]
    observations.update(manual.observe(old, new, pages, listed))
    return observations


def part_of(name: str) -> str:
    """An input's name starts with its part or its page."""
    return name.split(": ")[0]


def is_selected(name: str, parts: list[str]) -> bool:
    is_page = part_of(name) not in PARTS
    return part_of(name) in parts or (is_page and "manual" in parts)


def report(observations: Observations, listed: dict[str, Intended]) -> bool:
    for name, reason in observations.not_compared.items():
        print(f"not compared: {name}\n    {reason}")
    changes = observations.changes()
    reasons = Counter(listed[name].reason for name, change in changes.items() if is_as_listed(name, change, listed))
    for reason, count in reasons.items():
        print(f"intended ({count}): {reason}")
    failures = find_failures(observations, listed)
    for failure in failures:
        print(f"\nFAIL {failure}")

    same = len(observations.old) - len(changes)
    print(f"\n{'FAIL' if failures else 'ok  '} {len(observations.old)} inputs compared: {same} the same, {reasons.total()} differ as intended, "
          f"{len(changes) - reasons.total()} differ otherwise; {len(observations.not_compared)} not compared")
    return not failures


def main(old_argument: str, new_argument: str, parts: list[str]) -> bool:
    with tempfile.TemporaryDirectory(prefix="compare-") as work:
        try:
            old = Version(old_argument, Path(work, "old"))
            new = Version(new_argument, Path(work, "new"))
            path = Path(__file__).parent / "differences" / f"{old.name}.txt"
            entries = read_list(path) if path.exists() else {}
        except ValueError as error:
            sys.exit(str(error))
        for part in set(parts) - {*PARTS, *manual.pages_of(old)}:
            sys.exit(f"'{part}' is neither a page of the manual of {old.name} nor one of: {', '.join(PARTS)}")

        print(f"Comparing {new.name} with {old.name}; the intended differences are in {path}", flush=True)
        listed = {name: entry for name, entry in entries.items() if is_selected(name, parts)}
        observations = observe(old, new, parts, listed)
        if not observations.old:
            observations.errors.append("no input was compared")
        return report(observations, listed)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    sys.exit(0 if main(sys.argv[1], sys.argv[2], sys.argv[3:] or PARTS) else 1)
