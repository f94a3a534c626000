"""Plays one scenario on one version. manual.py starts this program in its own namespaces, and in an empty directory."""
import json
import os
import pickle
import re
import shutil
import sys
from pathlib import Path

import fleet
from scenarios import ExpectOutput, RunCommand, Scenario, StopLatest, WriteFile
from shell import NOT_ENDED, NOT_STARTED, STARTS, SUCCEEDS, WAITS, Shell, install_pigeon
from terminal import Terminal, until
from versions import Version

SHOWN = "is printed"
NOT_SHOWN = "is not printed"
# Any other outcome can also mean that the example lacks a preparation.
TRUSTED_OUTCOMES = (SUCCEEDS, STARTS, WAITS, SHOWN)
HANGS = (NOT_ENDED, NOT_STARTED, NOT_SHOWN)


def set_up(scenario: Scenario, version: Version, manual: Path) -> None:
    home = Path.cwd()
    # A contributor's own node, token, proxy or telemetry collector must not be used.
    inherited = {name: value for name, value in os.environ.items() if name in ("PATH", "TMPDIR") or name.startswith("DOTNET_")}
    os.environ.clear()
    os.environ |= inherited | {"HOME": str(home), "WORK": str(version.work), "TERM": "xterm", "LANG": "C.UTF-8"}
    install_pigeon(version.binaries / "pigeon.dll")

    # A peer that has just been started may not be there yet.
    curl_options = ["retry = 5", "retry-all-errors"] if not scenario.needs_fleet else [f"oauth2-bearer = {fleet.TOKEN}"]
    (home / ".curlrc").write_text("\n".join(["fail", "silent", "show-error", *curl_options, ""]), encoding="utf-8")
    for folder in "hocon", "docs/samples":
        shutil.copytree(manual / folder, home / "work" / folder, ignore=shutil.ignore_patterns("bin", "obj"))
    os.chdir(home / "work" / scenario.directory)


def play(scenario: Scenario) -> dict[str, list[str]]:
    """Each result is an outcome, followed by the output if that is to be compared."""
    shell = Shell()
    examples = "\n".join(step.script for step in scenario.steps if isinstance(step, RunCommand))
    if not scenario.is_complete:
        fleet.prepare_files(shell, examples)
    if scenario.needs_hub:
        fleet.start(shell, "pigeon hub")
    network = fleet.Fleet(shell, examples) if scenario.needs_fleet else None

    results = {}
    for step in scenario.steps:
        match step:
            case WriteFile(path, text):
                Path(path).parent.mkdir(parents=True, exist_ok=True)
                Path(path).write_text(text, encoding="utf-8")
            case RunCommand():
                if network:
                    network.change_data()
                results[step.name] = run(shell, step)
            case ExpectOutput():
                results[step.name] = expect(shell, step)
            case StopLatest():
                shell.stop_latest()
        # The following steps would mostly run into their hang guards too.
        if any(result[0] in HANGS for result in results.values()):
            break
    return {step.name: results.get(step.name, ["is not reached"]) for step in scenario.steps if isinstance(step, RunCommand | ExpectOutput)}


def run(shell: Shell, step: RunCommand) -> list[str]:
    outcome, output = shell.run(step.script, step.ready_pattern)
    if outcome == STARTS:
        return [shell.settle()]
    if outcome == SUCCEEDS and not step.compares_output:
        return [outcome]
    return [outcome, output]


def expect(shell: Shell, step: ExpectOutput) -> list[str]:
    """Searches what has been printed since the previous match, so that no line satisfies two blocks of the page."""
    def is_printed() -> bool:
        return any(consume(terminal, step.patterns) for terminal in reversed(shell.terminals))

    return [SHOWN if until(is_printed) else NOT_SHOWN]


def consume(terminal: Terminal, patterns: list[str]) -> bool:
    text = terminal.text
    position = terminal.consumed
    for pattern in patterns:
        match = re.compile(pattern).search(text, position)
        if not match:
            return False
        position = match.end()
    terminal.consumed = position
    return True


if __name__ == "__main__":
    results_file = Path("results.json").resolve()
    job = pickle.loads(Path(sys.argv[1]).read_bytes())
    set_up(*job)
    results_file.write_text(json.dumps(play(job[0])), encoding="utf-8")
