"""Removes from a command's output what differs between two runs of the same version."""
import json
import re
from collections.abc import Iterator
from typing import Any

from differences import FIELD

MASKS = [
    (r"/\S*/scenario-\w+", "DIRECTORY"),
    (r"\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z| UTC| ?[+-]\d\d:\d\d)?)?|\d\d:\d\d:\d\d(\.\d+)?", "TIME"),
    (r"[\w+/=-]{60,}", "SECRET"),
    (r"\b[0-9a-f]{8,}(-[0-9a-f]{4,})*\b", "ID"),
    (r"(?<![.\d])\d+\.\d+\.\d+(-dev)?(\+ID)?(?!\.?\d)", "VERSION"),
    (r"(?<=replica-)\d+", "N"),
    (r"(?<=:)\d{5}\b", "PORT"),
    (r"\b\d[\d.,]* ?(ms|s|min|h|d|B|bytes|[kKMG]i?B)\b", "AMOUNT"),
    (r"\s+", " "),
    # Which end of a link dials depends on the random ids.
    (r"(?<=AMOUNT )(incoming|outgoing)(?= AMOUNT)", "DIRECTION"),
]

LOG_ENTRY = re.compile(r"^(info|warn|dbug): .*\n( {6}.*\n)*|^\[(INFO|WARNING|DEBUG)\].*\n", re.MULTILINE)

# An attempt of curl that is followed by another.
RETRIED_REQUEST = re.compile(r"^curl: \(\d+\) .*\n(?=.)", re.MULTILINE)

# These JSON fields hold an application's data. Of the others, only the type is compared.
DATA_FIELDS = {"value", "content"}


def normalize(output: str) -> list[str]:
    if metrics := re.findall(r"^# TYPE (\S+) (\w+)", output, re.MULTILINE):
        return sorted({f"{FIELD}{name}: {kind}" for name, kind in metrics})
    lines: set[str] = set()
    for line in RETRIED_REQUEST.sub("", LOG_ENTRY.sub("", output)).splitlines():
        if (document := parse_json(line)) is not None:
            lines.update(fields_of(document, FIELD))
        elif line.strip():
            lines.add(mask(line))
    return sorted(lines)


def mask(text: str) -> str:
    for pattern, replacement in MASKS:
        text = re.sub(pattern, replacement, text)
    return text.strip()


def parse_json(line: str) -> Any:
    try:
        return json.loads(line) if line.startswith(("{", "[")) else None
    except ValueError:
        return None


def fields_of(value: Any, path: str) -> Iterator[str]:
    if path.rpartition(".")[2] in DATA_FIELDS:
        yield f"{path}: {mask(json.dumps(value))}"
    elif isinstance(value, dict):
        for name, child in value.items():
            yield from fields_of(child, f"{path}.{mask(name)}")
    elif isinstance(value, list):
        for item in value:
            yield from fields_of(item, f"{path}[]")
    else:
        yield f"{path}: {'number' if type(value) in (int, float) else type(value).__name__}"
