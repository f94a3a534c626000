"""Prepares what the manual's shorter examples take for granted: files, a hub, and a managed network with running members."""
import contextlib
import itertools
import json
import os
import re
import shutil
import urllib.request
from pathlib import Path
from typing import Any

from commands import ready_pattern
from shell import Shell
from terminal import until

HUB = "ws://127.0.0.1:3000"
OFFICE = 8080
SECOND_NODE = 8081
TOKEN = "only-for-this-comparison"
POLICY = {"roles": {"shop": {"publish": ["sales"], "write": ["config"]}}}


def prepare_files(shell: Shell, examples: str) -> None:
    files = {"job.json": "{}", "image.bin": "image", "policy.json": json.dumps(POLICY)}
    files |= dict.fromkeys(["token", "token.txt", "hub.token", "turn.secret"], TOKEN)
    for name, text in files.items():
        if not Path(name).exists():
            Path(name).touch(0o600)
            Path(name).write_text(text, encoding="utf-8")
    for name in set(re.findall(r"(?:--network-key-file|--from-key|cat) (\S+\.key)", examples)):
        shell.prepare(f"umask 077; pigeon key new > {name}")


def start(shell: Shell, command: str) -> None:
    shell.prepare(command, ready_pattern(command))


class Fleet:
    """The office is the admin. Of the manual's usual members, those run that the examples name."""

    def __init__(self, shell: Shell, examples: str) -> None:
        self.revisions = itertools.count()
        os.environ |= {"PIGEON_NODE": f"http://127.0.0.1:{OFFICE}", "PIGEON_TOKEN": TOKEN}
        shell.prepare(f"pigeon init {HUB} --network chain --name office --state state/office")
        shutil.copy("state/office/recovery.key", ".")
        start(shell, f"pigeon join --state state/office --http {OFFICE} --http-token-file token")

        members = dict.fromkeys(sorted(set(re.findall(r"\b(?:shop-\d+|edge-\d+|laptop)\b", examples))), "")
        self.ports = [OFFICE]
        if f":{SECOND_NODE}" in examples:
            members["branch"] = f"--http {SECOND_NODE} --http-token-file token"
            self.ports.append(SECOND_NODE)
        for name, options in members.items():
            role = "admin" if name == "laptop" else "shop"
            invitation = call(OFFICE, "POST", "roster/invite", {"name": name, "roles": [role]})["invitation"]
            Path(f"{name}.invitation").write_text(invitation, encoding="utf-8")
            start(shell, f"pigeon join --invitation-file {name}.invitation --state state/{name} {options}")
        if not until(lambda: all(map(answers, members))):
            raise RuntimeError(f"not all of {', '.join(members)} have joined")
        if re.search(r"--state office\b|office\.backup", examples):
            # These examples need the state directory of a peer that is not running.
            shell.prepare("pigeon backup office.backup && pigeon restore office.backup --state office")

    def change_data(self) -> None:
        """A network's data changes between an operator's commands, so that an export is out of date when it is imported."""
        revision = next(self.revisions)
        for port in self.ports:
            call(port, "PUT", "storage/prices?space=shared", revision)


def answers(member: str) -> bool:
    with contextlib.suppress(OSError):
        return bool(call(OFFICE, "GET", f"members/{member}/status"))
    return False


def call(port: int, method: str, path: str, body: Any = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}/api/{path}", data, {"Authorization": f"Bearer {TOKEN}"}, method=method)
    with urllib.request.urlopen(request) as response:
        return json.load(response)
