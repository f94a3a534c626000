"""Builds and publishes users' projects with the MSBuild files of each version's package."""
import json
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from differences import Observations
from versions import DOTNET, Version

PACKAGE = "PeerPigeon.Actors"
HANG_GUARD = 600


@dataclass(frozen=True)
class Project:
    sdk: str = "Microsoft.NET.Sdk"
    properties: str = ""
    items: str = ""
    state: str | None = None  # the folder that gets a peer's state directory
    files: tuple[str, ...] = ()  # the application's own


WEB = "Microsoft.NET.Sdk.Web"
TEST = "<IsTestProject>true</IsTestProject>"
COPY_FIXTURES = '<None Update="fixtures/**" CopyToOutputDirectory="PreserveNewest" />'

PROJECTS = {
    "TestsWithFixture": Project(properties=TEST, items=COPY_FIXTURES, state="fixtures/till"),
    "TestsWithEmbeddedFixture": Project(properties=TEST, items='<EmbeddedResource Include="fixtures/**" />', state="fixtures/till"),
    "ConsoleWithFixture": Project(items=COPY_FIXTURES, state="fixtures/till"),
    "WebWithState": Project(WEB, state="state", files=("appsettings.json", "state/prices.json")),
    "WebWithOwnPeerJson": Project(WEB, files=("config/peer.json", "config/network.json", "wwwroot/members.json")),
    "WorkerWithState": Project("Microsoft.NET.Sdk.Worker", state="state", files=("appsettings.json",)),
}

# The last target records what does not show as a file.
PROJECT_FILE = """<Project Sdk="{project.sdk}">
  <PropertyGroup>
    <TargetFramework>net10.0</TargetFramework>
    <OutputType>Exe</OutputType>
    <UseAppHost>false</UseAppHost>
    <RunAnalyzers>false</RunAnalyzers>
    <OutDir>bin/build/</OutDir>
    <PublishDir>bin/publish/</PublishDir>
    {project.properties}
  </PropertyGroup>
  <ItemGroup>{project.items}</ItemGroup>
  <Import Project="../package/buildTransitive/{package}.targets" />
  <Target Name="ListResources" AfterTargets="CoreCompile">
    <WriteLinesToFile File="obj/resources.txt" Lines="@(EmbeddedResource)" Overwrite="true" />
  </Target>
</Project>
"""

ALL_PROJECTS = """<Project>
  <ItemGroup><Each Include="*/*.csproj" /></ItemGroup>
  <Target Name="Restore"><MSBuild Projects="@(Each)" Targets="Restore" /></Target>
  <Target Name="Publish"><MSBuild Projects="@(Each)" Targets="Publish" /></Target>
</Project>
"""


def observe(old: Version, new: Version) -> Observations:
    state = create_state(old)
    with ThreadPoolExecutor(2) as pool:
        observations = Observations(*pool.map(build_all, [old, new], [state, state]))
    for name, lines in observations.old.items():
        if "is published" not in lines:
            observations.errors.append(f"{name} does not build with {old.name}: {lines}")
    return observations


def create_state(version: Version) -> Path:
    """The state directory of a managed network's first admin. The command only stores the hub's URL."""
    command = [DOTNET, version.binaries / "pigeon.dll", "init", "ws://127.0.0.1:3000", "--network", "chain", "--name", "till", "--state", "till"]
    subprocess.run(command, cwd=version.work, stdout=subprocess.DEVNULL, timeout=HANG_GUARD, check=True)
    return version.work / "till"


def build_all(version: Version, state: Path) -> dict[str, list[str]]:
    """One MSBuild process builds all projects."""
    root = version.work / "projects"
    lay_out_package(version, root / "package")
    (root / "all.proj").write_text(ALL_PROJECTS, encoding="utf-8")
    (root / "nuget.config").write_text("<configuration><packageSources><clear /></packageSources></configuration>", encoding="utf-8")
    for name, project in PROJECTS.items():
        write_project(root / name, project, state)

    command = [DOTNET, "msbuild", "all.proj", "-restore", "-t:Publish", "-v:quiet", "-nodeReuse:false", "-p:UseSharedCompilation=true"]
    log = subprocess.run(command, cwd=root, stdout=subprocess.PIPE, text=True, timeout=HANG_GUARD, check=False).stdout
    return {f"projects: {name}": describe(root / name, log) for name in PROJECTS}


def lay_out_package(version: Version, package: Path) -> None:
    """Copies the MSBuild files to their paths in the package, which is much faster than packing."""
    project = version.sources / "src" / PACKAGE
    for item in ElementTree.parse(project / f"{PACKAGE}.csproj").iter("None"):
        path = item.get("PackagePath", "").replace("$(PackageId)", PACKAGE)
        if path.startswith("buildTransitive/"):
            (package / "buildTransitive").mkdir(parents=True, exist_ok=True)
            shutil.copy(project / item.attrib["Include"], package / path)


def write_project(directory: Path, project: Project, state: Path) -> None:
    files = {f"{directory.name}.csproj": PROJECT_FILE.format(project=project, package=PACKAGE), "Program.cs": "return 0;"}
    for name, text in (files | dict.fromkeys(project.files, "{}")).items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text, encoding="utf-8")
    if project.state:
        shutil.copytree(state, directory / project.state, dirs_exist_ok=True)


def describe(directory: Path, log: str) -> list[str]:
    own_log = "\n".join(line for line in log.splitlines() if f"{directory.name}.csproj" in line)
    lines = sorted(set(re.findall(r"(?:warning|error) \w*(?=:)", own_log)))
    configuration = directory / "bin/publish" / f"{directory.name}.runtimeconfig.json"
    if not configuration.exists():
        return [*lines, "is not published"]

    switches = json.loads(configuration.read_text(encoding="utf-8"))["runtimeOptions"].get("configProperties", {})
    lines += [f"runtime switch {name}: {json.dumps(value)}" for name, value in switches.items()]
    for step in "build", "publish":
        output = directory / "bin" / step
        copies = [str(file.relative_to(output)) for file in output.rglob("*") if file.is_file() and not file.name.startswith(directory.name)]
        lines.append(f"{step} copies: {' '.join(sorted(copies)) or 'nothing'}")
    resources = directory / "obj/resources.txt"
    embedded = resources.read_text(encoding="utf-8").split() if resources.exists() else []
    return [*lines, f"embeds: {' '.join(sorted(embedded)) or 'nothing'}", "is published"]
