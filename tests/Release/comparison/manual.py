"""Runs the programs and shell examples of the old version's manual on both versions."""
import itertools
import json
import os
import pickle
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from commands import uses_product
from differences import Intended, Observations, diff, is_as_listed
from isolation import run_isolated
from masks import normalize
from programs import Programs
from scenarios import Planner, RunCommand, Scenario
from session import TRUSTED_OUTCOMES
from versions import Version

HANG_GUARD = 1800

# Real processes can print different lines in two runs, so only a difference that persists is reported.
ATTEMPTS = 3

# A scenario spends about half of its time waiting.
CONCURRENT_SCENARIOS = min(2 * (os.cpu_count() or 1), 8)

Results = dict[str, list[str]]


def pages_of(version: Version) -> list[str]:
    """The pages for users. Those for contributors run the repository's own tests."""
    pages = sorted(str(path.relative_to(version.sources)) for path in version.sources.glob("docs/**/*.md"))
    return ["README.md", *(page for page in pages if not page.startswith("docs/internals/"))]


def observe(old: Version, new: Version, pages: list[str], listed: dict[str, Intended]) -> Observations:
    observations = Observations()
    programs = Programs(old, new)
    scenarios = [scenario for page in pages for scenario in Planner(page, programs, observations).plan()]
    with ThreadPoolExecutor(CONCURRENT_SCENARIOS) as pool:
        for result in pool.map(lambda scenario: compare(scenario, old, new, listed), scenarios):
            observations.update(result)
    return observations


def compare(scenario: Scenario, old: Version, new: Version, listed: dict[str, Intended]) -> Observations:
    old_runs: list[Results] = []
    new_runs: list[Results] = []
    for attempt in range(1, ATTEMPTS + 1):
        started = time.monotonic()
        old_runs.append(normalized(play(scenario, old, old.sources)))
        new_runs.append(normalized(play(scenario, new, old.sources)))
        observations = judge(scenario, old_runs, new_runs, listed)
        changes = observations.changes()
        doubtful = [name for name in old_runs[0] if not is_as_listed(name, changes.get(name, []), listed)]
        print(f"ran {next(iter(old_runs[0]))} … (attempt {attempt}, {time.monotonic() - started:.0f} s)", flush=True)
        if not doubtful and not observations.errors:
            break
    return observations


def judge(scenario: Scenario, old_runs: list[Results], new_runs: list[Results], listed: dict[str, Intended]) -> Observations:
    observations = Observations()
    # A command such as mkdir must succeed, but cannot differ.
    preparations = {step.name for step in scenario.steps if isinstance(step, RunCommand) and not uses_product(step.script)}
    for name in old_runs[0]:
        old_results = [run[name] for run in old_runs]
        new_results = [run[name] for run in new_runs]
        trusted = [result for result in old_results if result[0] in TRUSTED_OUTCOMES]
        failure = f"on the old version: {' | '.join(old_results[-1][:4])}"
        if not trusted and scenario.is_complete:
            observations.errors.append(f"{name}\n    {failure}")
            continue
        if not trusted and any(result[0] == old_results[-1][0] for result in new_results):
            # The same failure on both versions says nothing about the example.
            observations.not_compared[name] = failure
            continue

        if name in preparations:
            continue

        pairs = list(itertools.product(trusted or old_results, new_results))
        expected = [pair for pair in pairs if is_as_listed(name, diff(*pair), listed)]
        observations.old[name], observations.new[name] = min(expected or pairs, key=lambda pair: len(diff(*pair)))
    return observations


def play(scenario: Scenario, version: Version, manual: Path) -> Results:
    # A short path, because the runtime creates Unix sockets below it.
    with tempfile.TemporaryDirectory(prefix="scenario-") as directory:
        job = Path(directory, "job")
        job.write_bytes(pickle.dumps((scenario, version, manual)))
        result = run_isolated([sys.executable, "-B", Path(__file__).with_name("session.py"), job], Path(directory), HANG_GUARD)
        if result.returncode != 0:
            raise RuntimeError(f"a scenario could not be played on {version.name}: {scenario}\n{result.stdout}")
        return json.loads(Path(directory, "results.json").read_text(encoding="utf-8"))


def normalized(results: Results) -> Results:
    return {name: [outcome, *normalize("".join(output))] for name, (outcome, *output) in results.items()}
