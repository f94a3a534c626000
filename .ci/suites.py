"""The suites of each tier (tests/README.md)."""
import os
import re
import shlex
from collections import defaultdict
from dataclasses import replace
from pathlib import Path

from inputs import EVERYTHING, Inputs, built_from, only, project_files
from repository import OUTPUT, files, has_commit, read, test_projects
from runner import Suite

RELEASES = {"0.1.0": "39d570b", "0.2.0": "9c8a2a08", "0.3.0": "b1abaf8f", "0.4.0": "9bff67ca", "0.5.0": "b295cfdc", "0.6.0": "0e4d2e11"}
PREVIOUS = list(RELEASES)[-1]

# The releases that each script of tests/Release/mixed-versions is written for.
MIXED_VERSIONS = {
    "capabilities": ["0.4.0", "0.5.0", "0.6.0"],
    "transport": ["0.4.0", "0.5.0", "0.6.0"],
    "downgrade": ["0.4.0", "0.5.0"],
    "scheduling": ["0.6.0"],
    "events": ["0.6.0"],
    "managed": ["0.4.0"],
    "fallback": ["0.4.0"],
    "counters": ["0.4.0"],
    "messaging": ["0.3.0"],
    "durable": ["0.3.0", "0.4.0", "0.5.0", "0.6.0"],
    "run": ["0.2.0", "0.3.0"],
    "upgrade": ["0.1.0", "0.2.0", "0.3.0"],
}

COMPARISON = "tests/Release/comparison"
MUTANTS = "tests/Release/mutants"
SOLUTION = "PeerPigeon.Actors.sln"
PIGEON = "src/PeerPigeon.Cli/bin/Release/net10.0"
TOOL = built_from("src/PeerPigeon.Cli")
BUILT = frozenset({"tools", "build"})
PROJECT_NEEDS = {"interop": {"npm"}, "dashboard": {"npm"}, "packages": {"feed"}}
PREPARED = {
    "PIGEON_REQUIRE_INTEROP": "1",
    "PIGEON_FEED": str(OUTPUT / "feed"),
    "PIGEON_OFFLINE_PACKAGES": os.environ.get("NUGET_PACKAGES", str(Path.home() / ".nuget/packages")),
}

# What a project's tests read from the checkout, besides the files that it is built from. test_inputs.py finds omissions.
PROJECT_READS = {
    "actors": only("docs/internals/protocol.md"),
    "aspnetcore": only("docs/prometheus"),
    "cli": only("hocon"),
    "docs": EVERYTHING,  # a page can link to any file
    "packages": only("src/*", "docs/samples", "docs/operate/deployment.md", "docs/start/getting-started.md"),
    "processes": only("hocon"),
    "protocol": only("docs/internals/protocol.md"),
    "transport": only("docs/internals/protocol.md"),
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
        analyzers(),
        *commit_tests(),
        mixed_versions("transport", PREVIOUS),
        mixed_versions("capabilities", PREVIOUS),
        *commit_comparisons(),
        *repository_checks(),
        readme_tests(),
    ]


def full() -> list[Suite]:
    """Includes the suites of the commit tier, and shares their results."""
    lobby = "docs/samples/Lobby"
    suites = [
        analyzers(),
        *repository_checks(),
        *commit_tests(),
        *(mixed_versions(script, version) for script, versions in MIXED_VERSIONS.items() for version in versions),
        *commit_comparisons(),
        manual_comparison(),
        mixed_outbox(),
        comparison_self_test(),
        *long_tests(),
        *portable_tests(),
        script_suite("serializers-instrumented", ["tests/Release/instrumented.sh"], project_inputs("actors")),
        script_suite("crashes", ["tests/Release/mixed-versions/crashes.py", PIGEON]),
        Suite("soak-seeds", pigeon("sim", "soak", "--seeds", "100"), BUILT, inputs=TOOL),
        readme_tests(),
        *(lab(file) for file in files("hocon/lab/*.conf")),
        Suite("lab-lobby", pigeon("lab", f"{lobby}/lab.conf"), BUILT, inputs=TOOL | built_from(lobby)),
        aspire(),
        *(tenants_lab(seed) for seed in (1, 2)),
        soak_lab(),
        *(mutant(patch) for patch in files("tests/Release/mutants/*.patch")),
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


def runs_project(suite: Suite, project: Path) -> bool:
    return f"{project}/bin/Release/net10.0/{project.name}.dll" in suite.command


def tests(name: str, project: str, selection: str, *needs: str, **environment: str) -> Suite:
    all_needs = BUILT.union(needs, PROJECT_NEEDS.get(project, []))
    return Suite(name, dotnet_test([PROJECTS[project]], selection), all_needs, PREPARED | environment, project_inputs(project))


def project_inputs(project: str) -> Inputs:
    return built_from(PROJECTS[project]) | PROJECT_READS.get(project, only())


def commit_tests() -> list[Suite]:
    """A system project's suite also runs its short tests, because the README's command leaves the project out."""
    selections = dict.fromkeys(projects_with('"Tier", "Commit"'), "Tier=Commit")
    for name, project in PROJECTS.items():
        if "System" in project.parts and not is_all_long(project):
            selections[name] = "Tier=Commit|Category!=Long"
    return [*(tests(f"{name}-commit", name, selections[name], DRILL_EVENTS="6") for name in PROJECTS if name in selections), sample_tests()]


def sample_tests() -> Suite:
    samples = [project for project in test_projects() if project not in PROJECTS.values()]
    return Suite("samples", dotnet_test(samples, "Category!=Long"), BUILT, PREPARED, built_from(*samples))


def is_all_long(project: Path) -> bool:
    """Whether the trait is on the whole assembly."""
    return ">Long<" in read(project_files()[str(project)])


def analyzers() -> Suite:
    """Records that .ci/prepare, which stops at a warning, has built with the analyzers. A second build would compile most projects again."""
    return Suite("analyzers", ["true"], frozenset({"analyzers"}), inputs=built_from(*projects_of(SOLUTION)))


def readme_tests() -> Suite:
    """Its build removes the precompiled assemblies from the test projects, so it follows their other suites."""
    command = readme_command()
    projects = projects_of(command[2])
    inputs = built_from(*projects)
    for name, project in PROJECTS.items():
        if project in projects:
            inputs |= project_inputs(name)
    return Suite("readme", command, BUILT, PREPARED, inputs, runs_alone=True)


def readme_command() -> list[str]:
    [command] = re.findall(r"^dotnet test \S+\.sln[fx]? .*", read("README.md"), re.MULTILINE)
    return shlex.split(command, comments=True)


def projects_of(solution: str) -> list[Path]:
    """The project folders of the solution or of a filter, whose paths also start at the solution."""
    names = re.findall(r'"([^"]+\.csproj)"', read(solution))
    return [Path(re.sub(r"\\+", "/", name)).parent for name in names]


def long_tests() -> list[Suite]:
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
    released_api = "tests/Release/released-api.sh"
    api_inputs = only(released_api, "src/*/PublicAPI.*.txt")
    return [
        Suite("tiers", ["python3", "-B", "-m", "unittest", "discover", "--start-directory", ".ci"]),
        Suite("released-api", [released_api, RELEASES[PREVIOUS]], inputs=api_inputs, skip_reason=missing_history(PREVIOUS)),
        Suite("mutants-apply", [f"{MUTANTS}/run.sh", "--check"], frozenset({"tools"}), inputs=Inputs(frozenset({MUTANTS, "src"}))),
    ]


def script_suite(name: str, command: list[str], tested: Inputs = TOOL) -> Suite:
    """The scripts in a folder of tests/Release share code, so the whole folder is an input."""
    script_or_folder = Path(*Path(command[0]).parts[:3])
    return Suite(name, command, BUILT, inputs=tested | only(script_or_folder))


def mixed_versions(script: str, version: str) -> Suite:
    command = [f"tests/Release/mixed-versions/{script}.py", build_of(version), PIGEON]
    return with_releases(script_suite(f"{script}-{version}", command), version)


def mixed_outbox() -> Suite:
    """The output of the manual's test project has the outbox and a database provider, which the tool lacks."""
    project = PROJECTS["docs"]
    command = ["tests/Release/mixed-versions/outbox.py", f"{build_of('0.6.0')}-manual", f"{project}/bin/Release/net10.0"]
    suite = script_suite("outbox-0.6.0", command, built_from(project))
    return replace(suite, needs=BUILT | {f"manual:{RELEASES['0.6.0']}"}, skip_reason=missing_history("0.6.0"))


def commit_comparisons() -> list[Suite]:
    command = [f"{COMPARISON}/compare.py", compared(PREVIOUS), PIGEON, "messages", "projects"]
    return [
        with_releases(script_suite("comparison", command), PREVIOUS),
        Suite("comparison-rules", ["python3", "-B", "-m", "unittest", "discover", "--start-directory", COMPARISON], inputs=only(COMPARISON)),
    ]


def manual_comparison() -> Suite:
    """The output of the manual's test project has every library that its programs use."""
    project = PROJECTS["docs"]
    release = RELEASES[PREVIOUS]
    command = [f"{COMPARISON}/compare.py", f"{build_of(PREVIOUS)}-manual@{release}", f"{project}/bin/Release/net10.0", "manual"]
    suite = script_suite("comparison-manual", command, built_from(project))
    return replace(suite, needs=BUILT | {f"manual:{release}", "runtime-packs"}, runs_alone=True, skip_reason=missing_history(PREVIOUS))


def comparison_self_test() -> Suite:
    """It compares two releases, so the working tree's product is not an input."""
    command = [f"{COMPARISON}/self_test.py", compared("0.5.0"), compared("0.6.0")]
    return with_releases(Suite("comparison-self-test", command, frozenset({"tools"}), inputs=only(COMPARISON)), "0.5.0", "0.6.0")


def compared(version: str) -> str:
    return f"{build_of(version)}@{RELEASES[version]}"


def lab(file: Path) -> Suite:
    suite = Suite(f"lab-{file.stem}", pigeon("lab", str(file)), BUILT, inputs=TOOL | only(file), runs_alone=True)
    if "PIGEON_0_1_0" not in read(file):
        return suite
    return with_releases(replace(suite, environment={"PIGEON_0_1_0": f"{build_of('0.1.0')}/pigeon.dll"}), "0.1.0")


def aspire() -> Suite:
    """Its projects are not in the solution, so that no other suite downloads Aspire."""
    project = "tests/Release/aspire"
    command = ["dotnet", f"{project}/bin/Release/net10.0/ShopCheck.dll"]
    return Suite("aspire", command, frozenset({"tools", "aspire"}), inputs=built_from(project), runs_alone=True)


def tenants_lab(seed: int) -> Suite:
    sample = "docs/samples/Tenants"
    command = pigeon("lab", f"{sample}/lab.conf", "--seed", str(seed))
    return Suite(f"lab-tenants-{seed}", command, BUILT | {"all-tools"}, inputs=TOOL | built_from(sample), runs_alone=True)


def soak_lab() -> Suite:
    command = ["tests/Release/soak/run.py", build_of("0.3.0"), build_of("0.4.0"), PIGEON, "--seed", "1"]
    return with_releases(replace(script_suite("soak-lab", command), runs_alone=True), "0.3.0", "0.4.0")


def mutant(patch: Path) -> Suite:
    """Its inputs leave out the rest of the product, because almost every commit would otherwise run all mutants again."""
    text = read(patch)
    patched = re.findall(r"^\+\+\+ b/(\S+)", text, re.MULTILINE)
    checker = f"{PROJECTS['actors']}/Isolation" if text.startswith("rule: ") else "src/PeerPigeon.Simulation"
    inputs = only(patch, *patched, checker, f"{MUTANTS}/run.sh", f"{MUTANTS}/compile.py")
    return Suite(f"mutant-{patch.stem}", [f"{MUTANTS}/run.sh", "--no-build", patch.stem], BUILT, inputs=inputs)


def platforms() -> Suite:
    command = ["sh", "-c", "dotnet msbuild build/Publish.proj && tests/Release/platforms/run.sh"]
    inputs = TOOL | only("tests/Release/platforms", "docs/start/getting-started.md", "hocon/bridge.conf")
    return Suite("platforms", command, frozenset({"tools", "all-tools"}), inputs=inputs, runs_alone=True, downloads=True)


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
