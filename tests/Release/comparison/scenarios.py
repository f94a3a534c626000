"""Turns a page of the manual into scenarios: the steps that run together, in one directory."""
import itertools
import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

import commands
from differences import Observations
from pages import Block, blocks_of
from programs import SERVICE_IS_READY, Program, Programs


@dataclass(frozen=True)
class WriteFile:
    path: str
    text: str


@dataclass(frozen=True)
class RunCommand:
    name: str
    script: str
    ready_pattern: str | None  # only for a command that stays
    compares_output: bool


@dataclass(frozen=True)
class ExpectOutput:
    name: str
    patterns: list[str]


@dataclass(frozen=True)
class StopLatest:
    pass


@dataclass
class Scenario:
    directory: str  # where the commands start, relative to the root of the repository
    is_complete: bool  # the page prepares all that it needs, so every step must succeed
    needs_hub: bool
    needs_fleet: bool
    steps: list[WriteFile | RunCommand | ExpectOutput | StopLatest] = field(default_factory=list)


class Planner:
    def __init__(self, page: str, programs: Programs, observations: Observations) -> None:
        """The observations receive the results of compiling, and the commands that are skipped."""
        self.page = page
        self.programs = programs
        self.observations = observations
        self.names: Counter[str] = Counter()
        self.compiled: list[Program] = []
        sources = programs.old.sources
        self.blocks = blocks_of(sources / page)
        self.directory = str(Path(page).parent) if page.startswith("docs/samples/") else "."
        self.files = {str(path.relative_to(sources)): path.read_text(encoding="utf-8") for path in sources.glob("docs/samples/**/*.cs")}

    def plan(self) -> list[Scenario]:
        plain = [block for block in self.blocks if block.info == "sh"]
        sections = [list(blocks) for _, blocks in itertools.groupby(plain, lambda block: block.section)]
        if any(block.info == "sh run" for block in self.blocks):
            tested = self.scenario([block for block in self.blocks if block.info != "sh"], is_complete=True)
            scenarios = [tested, *(self.scenario(section) for section in sections)]
        elif any(commands.starts_peer(command) for command in runnable(plain)):
            # Later sections use the peers that earlier ones have started. A tutorial also starts its own hub.
            is_tutorial = any(command.endswith("hub &") for block in plain for command, _ in block.commands())
            scenarios = [self.scenario(self.blocks, is_complete=is_tutorial)]
        else:
            scenarios = [self.scenario(section) for section in sections]
        return [scenario for scenario in scenarios if any(isinstance(step, RunCommand) for step in scenario.steps)]

    def scenario(self, blocks: list[Block], is_complete: bool = False) -> Scenario:
        all_commands = runnable(blocks)
        uses_product = any(map(commands.uses_product, all_commands))
        needs_hub = not is_complete and not any(map(commands.starts_hub, all_commands))
        needs_fleet = needs_hub and not any(map(commands.starts_peer, all_commands))
        scenario = Scenario(self.directory, is_complete, needs_hub, needs_fleet)
        for block in blocks:
            if block.file_name:
                self.files[block.file_name] = "\n".join(block.lines) + "\n"
                scenario.steps.append(WriteFile(block.file_name, self.files[block.file_name]))
            elif block.info == "text output" and is_complete:
                scenario.steps.append(self.expectation(block.lines))
            elif is_shell(block):
                self.add_commands(scenario, block)

        if not uses_product:
            names = [step.name for step in scenario.steps if isinstance(step, RunCommand)]
            self.observations.not_compared |= dict.fromkeys(names, "its example does not run PeerPigeon")
            scenario.steps.clear()
        return scenario

    def add_commands(self, scenario: Scenario, block: Block) -> None:
        for written, shown in block.commands():
            name = self.name(" ".join(written.split()))
            command = commands.localize(written)
            if reason := commands.reason_to_skip(command):
                self.observations.not_compared[name] = reason
            elif commands.STOP_LATEST.match(command):
                scenario.steps.append(StopLatest())
            elif call := commands.PROGRAM.search(command):
                scenario.steps += self.run_program(name, command, call, in_background=written.endswith("&"))
            else:
                scenario.steps.append(RunCommand(name, command, commands.ready_pattern(command), commands.has_stable_output(command)))
            if scenario.is_complete:
                # Each comment can show the output of another process.
                scenario.steps += [self.expectation([line]) for line in shown]

    def run_program(self, name: str, command: str, call: re.Match[str], in_background: bool) -> list[RunCommand]:
        project = call["project"] or call["tests"] or call["built"] or self.directory
        program = self.programs.build(project, self.files)
        if program is None:
            self.observations.not_compared[name] = "the manual does not have the program's sources"
            return []
        if program.old_problems:
            self.observations.errors.append(f"{name} does not compile against the old version: {program.old_problems[0]}")
            return []
        if program not in self.compiled:
            self.compiled.append(program)
            compiling = self.name(f"compiling {project}")
            self.observations.old[compiling] = ["compiles"]
            self.observations.new[compiling] = program.new_problems or ["compiles"]

        start = f'dotnet {"test " if call["tests"] else ""}"$WORK/{program.path}"'
        if call["project"] and program.is_web:
            # As with dotnet run, only a web project starts in its own directory.
            start = f'env --chdir "$HOME/work/{project}" {start}'
        script = command.replace(call[0], start)
        if in_background:
            # It may print nothing. The page shows the output to wait for.
            return [RunCommand(name, script, ready_pattern="", compares_output=False)]
        return [RunCommand(name, script, SERVICE_IS_READY if program.is_service else None, commands.has_stable_output(command))]

    def expectation(self, shown: list[str] | tuple[str, ...]) -> ExpectOutput:
        lines = [line.strip() for line in shown if line.strip(" …")]
        patterns = [".*".join(re.escape(part.strip()) for part in line.split("…")) for line in lines]
        return ExpectOutput(self.name(f"shows {lines[0]}"), patterns)

    def name(self, text: str) -> str:
        self.names[text] += 1
        suffix = f" ({self.names[text]})" if self.names[text] > 1 else ""
        return f"{self.page}: {text}{suffix}"


def is_shell(block: Block) -> bool:
    return block.info in ("sh", "sh run")


def runnable(blocks: list[Block]) -> list[str]:
    localized = [commands.localize(command) for block in blocks if is_shell(block) for command, _ in block.commands()]
    return [command for command in localized if not commands.reason_to_skip(command)]
