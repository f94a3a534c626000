"""Decides whether and how a command of the manual runs."""
import re

# Anything else, such as a package manager or systemctl, could change the machine.
PERMITTED = {"pigeon", "curl", "openssl", "cat", "cp", "date", "echo", "export", "for", "done", "mkdir", "printf", "source", "umask"}

PROGRAM = re.compile(
    r"dotnet (?:run(?: --project (?P<project>\S+))?(?: -c Release)?(?: --no-build)?(?: --(?= )|$)"
    r"|test (?P<tests>[\w.]+\.Tests)$"
    r"|bin/(?P<built>\w+)\.dll)")

STOP_LATEST = re.compile(r"kill \$!")


def localize(command: str) -> str:
    """Uses the version's own tool, and loopback for every host. A command that stays needs no &, because each has its own terminal."""
    command = re.sub(r"dotnet (run --project src/PeerPigeon\.Cli -c Release --|\S+/pigeon\.dll)", "pigeon", command)
    command = re.sub(r"[\w.-]*\bexample(\.org|\.com)?\b|\b(192\.0\.2|198\.51\.100|203\.0\.113)\.\d+", "127.0.0.1", command)
    return command.replace("wss://127.0.0.1 ", "ws://127.0.0.1:3000 ").removesuffix(" &")


def reason_to_skip(command: str) -> str | None:
    if STOP_LATEST.match(command):
        return None
    plain = re.sub(r"'[^']*'", "''", PROGRAM.sub("pigeon", command))
    programs = {words[0] for part in re.split(r"[|;&()`\n]", plain) if (words := program_and_arguments(part))}
    if others := sorted(programs - PERMITTED):
        return f"it runs {others[0]}"
    if re.search(r"""[\s=<>'"]/(?!dev/null)""", command):
        return "it uses an absolute path"
    if set(re.findall(r"://(\[.*?\]|[\w.-]+)", command)) - {"127.0.0.1", "localhost", "0.0.0.0", "[::]"}:
        return "it names another host"
    if re.search(r" (ID|STATEMENT)\b", plain):
        return "it has a placeholder"
    if re.search(r"pigeon lab hocon/", command):
        return "the lab is a suite of its own"
    return None


def program_and_arguments(part: str) -> list[str]:
    return re.sub(r'^(\s*(do\b|\w+=\S*|"|>+ *\S+))*', "", part).split()


def uses_product(command: str) -> bool:
    return re.search(r"\b(pigeon|curl|dotnet) ", command) is not None


def starts_hub(command: str) -> bool:
    return re.search(r"pigeon hub( |$)", command) is not None


def starts_peer(command: str) -> bool:
    return re.search(r"pigeon (join|demo|bridge)\b", command) is not None or PROGRAM.search(command) is not None


def ready_pattern(command: str) -> str | None:
    """For a command that runs until it is stopped, the output which shows that it has started."""
    if re.search(r"--(help|seconds)\b", command):
        return None
    if command.startswith("curl -N "):
        return ""
    if re.search(r"pigeon (hub|join|demo|bridge|sub)( |$)", command):
        return r"hub on |[0-9a-f]{8,40}\)? in |subscribed to "
    return None


def has_stable_output(command: str) -> bool:
    """The others print measurements, or figures that any change to the protocol moves. Their exit code and shown output still count."""
    return re.search(r"pigeon (sim (?!--list)|lab |bench |completion )|^dotnet test ", command) is None
