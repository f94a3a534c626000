"""Facts about the checkout."""
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
OUTPUT = ROOT / "artifacts/ci"


def git(*arguments: str, root: Path = ROOT) -> bytes:
    return subprocess.run(["git", *arguments], cwd=root, check=True, stdout=subprocess.PIPE).stdout


def files(*patterns: str, root: Path = ROOT) -> list[Path]:
    """The files that git does not ignore, relative to the root. A * also matches slashes."""
    names = git("ls-files", "-z", "--cached", "--others", "--exclude-standard", *patterns, root=root).decode().split("\0")
    return sorted(Path(name) for name in set(names) if (root / name).is_file())


def read(path: Path | str) -> str:
    return (ROOT / path).read_text(encoding="utf-8-sig")


def test_projects() -> list[Path]:
    return [path.parent for path in files("*.csproj") if "<IsTestProject>true" in read(path)]


def has_commit(commit: str) -> bool:
    return subprocess.run(["git", "cat-file", "-e", f"{commit}^{{commit}}"], cwd=ROOT, check=False, stderr=subprocess.DEVNULL).returncode == 0


def revision() -> str:
    """The commit, followed by a + if there are uncommitted changes."""
    commit = git("rev-parse", "HEAD").decode()[:8]
    return f"{commit}+" if git("status", "--porcelain") else commit
