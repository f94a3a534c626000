"""The suites of each tier (tests/README.md)."""
import os
import re
from collections import defaultdict
from dataclasses import replace
from pathlib import Path

from repository import OUTPUT, files, has_commit, read, test_projects
from runner import Suite

RELEASES = {"0.1.0": "39d570b", "0.2.0": "9c8a2a08", "0.3.0": "b1abaf8f", "0.4.0": "9bff67ca", "0.5.0": "b295cfdc", "0.6.0": "0e4d2e11"}
PREVIOUS = list(RELEASES)[-1]

# The releases that each script of tests/Release/mixed-versions is written for.
MIXED_VERSIONS = {
    "capabilities": ["0.4.0", "0.5.0", "0.6.0"],
    "transport": ["0.4.0", "0.5.0", "0.6.0"],
    "downgrade": ["0.4.0", "0.5.0"],
    "managed": ["0.4.0"],
    "fallback": ["0.4.0"],
    "counters": ["0.4.0"],
    "messaging": ["0.3.0"],
    "durable": ["0.3.0", "0.4.0", "0.5.0", "0.6.0"],
    "run": ["0.2.0", "0.3.0"],
    "upgrade": ["0.1.0", "0.2.0", "0.3.0"],
}

PIGEON = "src/PeerPigeon.Cli/bin/Release/net10.0"
MUTANTS_PER_SUITE = 10
BUILT = frozenset({"tools", "build"})
PROJECT_NEEDS = {"interop": {"npm"}, "dashboard": {"npm"}, "packages": {"feed"}}
PREPARED = {
    "PIGEON_REQUIRE_INTEROP": "1",
    "PIGEON_FEED": str(OUTPUT / "feed"),
    "PIGEON_OFFLINE_PACKAGES": os.environ.get("NUGET_PACKAGES", str(Path.home() / ".nuget/packages")),
}

# By short name, such as "hub.cluster". The system tests take longest, so they start first.
PROJECTS = {
    project.name.removeprefix("PeerPigeon.").removesuffix(".Tests").lower(): project
    for project in sorted(test_projects(), key=lambda project: "System" not in project.parts)
    if project.parts[0] == "tests"
}


def quick(area: str) -> list[Suite]:
    known = areas()
    suites = []
    for name in dict.fromkeys([area, "layers"]):
        projects = list(known[name])
        classes = "|".join(f"FullyQualifiedName~{prefix}" for project in projects for prefix in known[name][project])
        # The commit tests of all features together would exceed this tier's budget.
        kinds = "Category!=Long" if name == "actors" else "Category!=Long|Tier=Commit"
        command = dotnet_test(projects, f"({kinds})&({classes})")
        suites.append(Suite(name, command, frozenset(f"project:{project}" for project in projects)))
    return suites


def commit() -> list[Suite]:
    return [
        *(tests(name, name, "Tier=Commit", DRILL_EVENTS="6") for name in projects_with('"Tier", "Commit"')),
        mixed_versions("transport", PREVIOUS),
        mixed_versions("capabilities", PREVIOUS),
        *repository_checks(),
        readme_tests("analyzers"),
    ]


def full() -> list[Suite]:
    suites = [
        *repository_checks(),
        *(mixed_versions(script, version) for script, versions in MIXED_VERSIONS.items() for version in versions),
        *long_tests(),
        *portable_tests(),
        Suite("serializers-instrumented", ["tests/Release/instrumented.sh"], BUILT),
        Suite("crashes", ["tests/Release/mixed-versions/crashes.py", PIGEON], BUILT),
        Suite("soak-seeds", pigeon("sim", "soak", "--seeds", "100"), BUILT),
        # A suite of its own, so that a resumed run does not repeat it.
        Suite("analyzers", ["dotnet", "build", "PeerPigeon.Actors.sln", "-c", "Release", "-p:RunAnalyzers=true"], BUILT, runs_alone=True),
        readme_tests(),
        *(lab(file) for file in files("hocon/lab/*.conf")),
        Suite("lab-lobby", pigeon("lab", "docs/samples/Lobby/lab.conf"), BUILT),
        soak_lab(),
        *mutants(),
        platforms(),
    ]
    return [replace(suite, hang_guard=8 * 3600) for suite in suites]


def areas() -> dict[str, dict[Path, list[str]]]:
    """An area is a test project, or all test folders of one name. Returns the prefixes of its tests' names, by project."""
    found: dict[str, dict[Path, list[str]]] = defaultdict(lambda: defaultdict(list))
    for name, project in PROJECTS.items():
        if "System" in project.parts and name != "docs":
            continue
        found[name][project].append(f"{project.name}.")
        for source in files(f"{project}/*/*.cs"):
            folder = source.relative_to(project).parts[0].lower()
            for test_class in test_classes(read(source)):
                found[folder][project].append(test_class)
    return dict(found)


def test_classes(source: str) -> list[str]:
    namespace = re.search(r"^namespace (.+);", source, re.MULTILINE)
    if not namespace or not has_tests(source):
        return []
    return [f"{namespace[1]}.{name}" for name in re.findall(r"^public (?:\w+ )*class (\w+)", source, re.MULTILINE)]


def has_tests(source: str) -> bool:
    return re.search(r"^ +\[\w*(Fact|Theory)\b", source, re.MULTILINE) is not None


def projects_with(pattern: str) -> list[str]:
    return [
        name for name, project in PROJECTS.items()
        if any(re.search(pattern, read(file)) for file in files(f"{project}/*.cs", f"{project}/*.csproj"))
    ]


def dotnet_test(projects: list[Path], selection: str) -> list[str]:
    # Given a project instead of its assembly, dotnet test would start MSBuild.
    assemblies = [f"{project}/bin/Release/net10.0/{project.name}.dll" for project in projects]
    return [
        "dotnet", "test", *assemblies, "--filter", selection, "--settings", "tests/tests.runsettings",
        "--logger", "console;verbosity=minimal", "--logger", "trx", "--results-directory", str(OUTPUT / "trx"),
        "--", "RunConfiguration.TreatNoTestsAsError=true",
    ]


def tests(name: str, project: str, selection: str, *needs: str, **environment: str) -> Suite:
    all_needs = BUILT.union(needs, PROJECT_NEEDS.get(project, []))
    return Suite(name, dotnet_test([PROJECTS[project]], selection), all_needs, PREPARED | environment)


def readme_tests(*needs: str) -> Suite:
    """Its build removes the precompiled assemblies from the test projects, so it follows their other suites."""
    [command] = re.findall(r"^dotnet test \S+\.sln .*", read("README.md"), re.MULTILINE)
    return Suite("readme", command.split(), BUILT.union(needs), PREPARED, runs_alone=True)


def long_tests() -> list[Suite]:
    """All that the README's command leaves out."""
    ordinary = "Category=Long&Size!=Huge&Size!=Month"
    months = {"leaves": "1", "mixed": "2", "members": "3"}
    return [
        *(tests(name, name, ordinary, "all-tools", "runtime-packs") for name in projects_with('"Category", "Long"|>Long<')),
        *(tests(f"{name}-huge", name, "Size=Huge") for name in projects_with('"Size", "Huge"')),
        *(tests(f"month-{shops}", "fleet", "Size=Month", FLEET_SEEDS=seed) for shops, seed in months.items()),
    ]


def portable_tests() -> list[Suite]:
    """Links again with the code that Windows and macOS run: the managed DTLS, plain sockets and .NET's own signatures."""
    selections = {
        "interop": "FullyQualifiedName~FirefoxTests|FullyQualifiedName~Two_tabs_and_two_processes",
        "webrtc": "FullyQualifiedName!~Sctp",
        "transport": "Category!=Long",
    }
    return [tests(f"{name}-portable", name, selection, "all-tools", PEERPIGEON_PORTABLE="1") for name, selection in selections.items()]


def repository_checks() -> list[Suite]:
    return [
        Suite("tiers", ["python3", "-B", "-m", "unittest", "discover", "--start-directory", ".ci"]),
        Suite("released-api", ["tests/Release/released-api.sh", RELEASES[PREVIOUS]], skip_reason=missing_history(PREVIOUS)),
        Suite("mutants-apply", ["tests/Release/mutants/run.sh", "--check"], frozenset({"tools"})),
    ]


def mixed_versions(script: str, version: str) -> Suite:
    command = [f"tests/Release/mixed-versions/{script}.py", build_of(version), PIGEON]
    return with_releases(Suite(f"{script}-{version}", command, BUILT), version)


def lab(file: Path) -> Suite:
    suite = Suite(f"lab-{file.stem}", pigeon("lab", str(file)), BUILT, runs_alone=True)
    if "PIGEON_0_1_0" not in read(file):
        return suite
    return with_releases(replace(suite, environment={"PIGEON_0_1_0": f"{build_of('0.1.0')}/pigeon.dll"}), "0.1.0")


def soak_lab() -> Suite:
    command = ["tests/Release/soak/run.py", build_of("0.3.0"), build_of("0.4.0"), PIGEON, "--seed", "1"]
    return with_releases(Suite("soak-lab", command, BUILT, runs_alone=True), "0.3.0", "0.4.0")


def mutants() -> list[Suite]:
    names = [patch.stem for patch in files("tests/Release/mutants/*.patch")]
    batches = [names[start:start + MUTANTS_PER_SUITE] for start in range(0, len(names), MUTANTS_PER_SUITE)]
    return [
        Suite(f"mutants-{number}", ["tests/Release/mutants/run.sh", *batch], frozenset({"tools"}), downloads=True)
        for number, batch in enumerate(batches, start=1)
    ]


def platforms() -> Suite:
    command = ["sh", "-c", "dotnet msbuild build/Publish.proj && tests/Release/platforms/run.sh"]
    return Suite("platforms", command, frozenset({"tools", "all-tools"}), runs_alone=True, downloads=True)


def pigeon(*arguments: str) -> list[str]:
    return ["dotnet", f"{PIGEON}/pigeon.dll", *arguments]


def build_of(version: str) -> str:
    return str(OUTPUT / "releases" / RELEASES[version])


def with_releases(suite: Suite, *versions: str) -> Suite:
    needs = suite.needs | {f"release:{RELEASES[version]}" for version in versions}
    return replace(suite, needs=needs, skip_reason=missing_history(*versions))


def missing_history(*versions: str) -> str | None:
    missing = [version for version in versions if not has_commit(RELEASES[version])]
    return f"this checkout lacks the commit of {missing[0]}; run git fetch --unshallow" if missing else None
