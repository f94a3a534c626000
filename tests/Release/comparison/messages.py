"""Sends the corpus of message types on each version, and lets each version read what the other has written."""
import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from differences import Observations
from versions import DOTNET, Version

CORPUS = Path(__file__).parent / "corpus"
HANG_GUARD = 600

# Every version carries this shape, so another result means that the corpus program is broken.
CONTROL = "PositionalRecord"

# By shape and serializer, and then by step.
Results = dict[str, dict[str, str]]


def observe(old: Version, new: Version) -> Observations:
    assembly = old.work / "corpus" / "Corpus.dll"
    if problems := old.compile(assembly, sorted(CORPUS.glob("*.cs"))):
        return Observations(errors=[f"the corpus does not compile against {old.name}: {problem}" for problem in problems])

    on_old = old.install(assembly, old.work / "messages")
    on_new = new.install(assembly, new.work / "messages")
    with ThreadPoolExecutor(2) as pool:
        old_sent, new_sent = pool.map(run, [on_old, on_new], ["send", "send"])
        old_by_old, old_by_new, new_by_old = pool.map(run, [on_old, on_new, on_old], ["read"] * 3, [old_sent, old_sent, new_sent])

    observations = Observations()
    for case in old_sent:
        name = f"messages: {case}"
        old_steps = old_sent[case] | {"read from old": old_by_old[case]["read"], "read by old": old_by_old[case]["read"]}
        new_steps = new_sent[case] | {"read from old": old_by_new[case]["read"], "read by old": new_by_old[case]["read"]}
        observations.old[name] = lines_of(old_steps)
        observations.new[name] = lines_of(new_steps)
        if is_broken(case, old_steps):
            observations.errors.append(f"{name} does not work on {old.name}: {old_steps}")
    return observations


def run(program: Path, verb: str, written: Results | None = None) -> Results:
    result = subprocess.run([DOTNET, program, verb], input=json.dumps(written), stdout=subprocess.PIPE, text=True, timeout=HANG_GUARD, check=True)
    return json.loads(result.stdout)


def is_broken(case: str, steps: dict[str, str]) -> bool:
    if case.startswith(f"{CONTROL},"):
        return any(result != "intact" for step, result in steps.items() if step != "JSON")
    return any("unexpected" in result for result in steps.values())


def lines_of(steps: dict[str, str]) -> list[str]:
    """Steps with the same result share a line."""
    groups: dict[str, list[str]] = {}
    for step, result in steps.items():
        groups.setdefault(result, []).append(step)
    return [f"{', '.join(names)}: {result}" for result, names in groups.items()]
