"""Compares observations, and checks the differences against the list of intended ones."""
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

# Starts a line that stands for a JSON field or a metric. A further one breaks no reader, so only its loss or change is a difference.
FIELD = "$"


@dataclass
class Observations:
    """What each input did on the two versions, as lines of text."""
    old: dict[str, list[str]] = field(default_factory=dict)
    new: dict[str, list[str]] = field(default_factory=dict)
    not_compared: dict[str, str] = field(default_factory=dict)  # the reason for each input
    errors: list[str] = field(default_factory=list)  # inputs that must work on the old version, but do not

    def update(self, other: "Observations") -> None:
        self.old |= other.old
        self.new |= other.new
        self.not_compared |= other.not_compared
        self.errors += other.errors

    def changes(self) -> dict[str, list[str]]:
        found = {name: diff(lines, self.new.get(name, ["no result"])) for name, lines in self.old.items()}
        return {name: change for name, change in found.items() if change}


@dataclass
class Intended:
    reason: str
    change: list[str]


def diff(old: list[str], new: list[str]) -> list[str]:
    """Ignores the order of the lines."""
    removed = Counter(old) - Counter(new)
    added = Counter(new) - Counter(old)
    lost_fields = {line.split(": ")[0] for line in removed}
    shown = [line for line in added.elements() if not line.startswith(FIELD) or line.split(": ")[0] in lost_fields]
    return [f"- {line}" for line in removed.elements()] + [f"+ {line}" for line in shown]


def read_list(path: Path) -> dict[str, Intended]:
    """A 'reason:' line applies up to the next one. It is followed by entries: one or more 'input:' lines, and their '-' and '+' lines."""
    listed: dict[str, Intended] = {}
    reason = ""
    entry: Intended | None = None
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), start=1):
        keyword, _, text = line.partition(" ")
        if keyword in ("", "#"):
            continue
        if keyword == "reason:" and text.strip():
            reason = text
            entry = None
        elif keyword == "input:" and reason and text not in listed:
            if entry is None or entry.change:
                entry = Intended(reason, [])
            listed[text] = entry
        elif keyword in ("-", "+") and entry:
            entry.change.append(line)
        else:
            raise ValueError(f"{path}:{number}: expected 'reason: TEXT', then 'input: NAME' with a new name, then lines with - or +")
    for name, intended in listed.items():
        if not intended.change:
            raise ValueError(f"{path}: '{name}' has no lines with - or +")
    return listed


def is_as_listed(name: str, change: list[str], listed: dict[str, Intended]) -> bool:
    expected = listed[name].change if name in listed else []
    return sorted(change) == sorted(expected)


def find_failures(observations: Observations, listed: dict[str, Intended]) -> list[str]:
    """Describes the differences that are not listed, in the format of the list, and the entries that no longer apply."""
    changes = observations.changes()
    unlisted: dict[tuple[str, ...], list[str]] = {}
    for name, change in changes.items():
        if not is_as_listed(name, change, listed):
            unlisted.setdefault(tuple(change), []).append(name)

    failures = list(observations.errors)
    for change, names in unlisted.items():
        verdict = "differs in another way than listed" if names[0] in listed else "differs, and is not listed"
        failures.append("\n".join([verdict, *(f"input: {name}" for name in names), *change]))
    for name in listed:
        if name not in changes:
            failures.append(f"is listed, but {'does not differ' if name in observations.old else 'was not compared'}\ninput: {name}")
    return failures
