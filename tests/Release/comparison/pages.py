"""Reads the code blocks of a Markdown page, by the conventions in CONTRIBUTING.md."""
import re
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Block:
    info: str  # what follows the opening fence
    section: str
    lines: tuple[str, ...]

    @property
    def file_name(self) -> str | None:
        """The path in a block such as 'csharp Shop/Program.cs'."""
        match = re.fullmatch(r"\w+ (\S+\.\w+)", self.info)
        return match[1] if match else None

    def commands(self) -> list[tuple[str, list[str]]]:
        """Each command, with the output that the comment lines below it show."""
        text = "\n".join(line.strip() for line in self.lines).replace("\\\n", "")
        found: list[tuple[str, list[str]]] = []
        for match in re.finditer(r"^for [^\n]*; do\n.*?^done$|^[^\n]+", text, re.MULTILINE | re.DOTALL):
            if not match[0].startswith("#"):
                found.append((match[0].split("  #")[0].strip(), []))
            elif found:
                found[-1][1].append(match[0].lstrip("# "))
        return found


def blocks_of(page: Path) -> list[Block]:
    blocks = []
    section = ""
    info = None
    lines: list[str] = []
    for line in page.read_text(encoding="utf-8").splitlines():
        is_fence = line.lstrip().startswith("```")
        if is_fence and info is None:
            info = line.strip(" `")
            lines = []
        elif is_fence:
            blocks.append(Block(info, section, tuple(lines)))
            info = None
        elif info is not None:
            lines.append(line)
        elif line.startswith("## "):
            section = line
    return blocks
