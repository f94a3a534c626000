"""Runs a command where it can reach only loopback, and can leave no process behind."""
import functools
import os
import subprocess
from pathlib import Path


def run_isolated(command: list[str | Path], directory: Path, hang_guard: float) -> subprocess.CompletedProcess[str]:
    """Each call has all ports to itself, so the manual's commands keep theirs, and several pages can run at once."""
    temporary = directory / "tmp"
    temporary.mkdir(exist_ok=True)
    return subprocess.run(
        [*prefix(), *command], cwd=directory, env=os.environ | {"TMPDIR": str(temporary)}, timeout=hang_guard, check=False,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


@functools.cache
def prefix() -> list[str]:
    for user in [], ["--map-root-user"]:
        candidate = ["unshare", *user, "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", 'ip link set lo up && "$@"', "sh"]
        if subprocess.run([*candidate, "true"], check=False, capture_output=True).returncode == 0:
            return candidate
    raise RuntimeError("the comparison needs the command ip, and permission to create network and process namespaces with unshare")
