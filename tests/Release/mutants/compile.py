"""usage: compile.py PATCH DIRECTORY

Compiles the projects that a patch changes, and replaces their assemblies in DIRECTORY, which is a copy of a Release build.

The compiler is called directly, with the arguments of the checkout's build and temporary copies of the patched files, so nothing mutated
ever enters the checkout. Other projects are not compiled again, so a patch must not change a constant or a signature that they use.
"""
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]

# These options write into the checkout, or produce symbols, documentation and warnings, which cost time and do not change the code.
DROPPED_OPTIONS = ("/out:", "/refout:", "/doc:", "/pdb:", "/debug", "/embed", "/sourcelink:", "/warn", "/nullable", "/noconfig")
ADDED_OPTIONS = ["/debug-", "/warn:0", "/nullable:annotations", "/skipanalyzers+"]


def main(patch: Path, output: Path) -> None:
    patched = [Path(name) for name in re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(encoding="utf-8"), re.MULTILINE)]
    with tempfile.TemporaryDirectory(dir=output.parent) as name:
        scratch = Path(name)
        for file in patched:
            (scratch / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / file, scratch / file)
        run(["patch", "-p1", "--force", "--silent", "--input", str(patch)], scratch)
        for project in sorted({Path(*file.parts[:2]) for file in patched}):
            sources = {str(file.relative_to(project)): scratch / file for file in patched if project in file.parents}
            compile_project(project, sources, scratch, output)


def compile_project(project: Path, replacements: dict[str, Path], scratch: Path, output: Path) -> None:
    compiler, assembly, arguments = ask_msbuild(project)
    if not (output / assembly).exists():
        sys.exit(f"the mutant's checker does not use {assembly}")
    for original, replacement in replacements.items():
        if original not in arguments:
            sys.exit(f"{original} is not a C# file of {project}; a mutant can patch only those")
        arguments[arguments.index(original)] = f'"{replacement}"'
    kept = [argument for argument in arguments if not argument.startswith(DROPPED_OPTIONS)]
    response_file = scratch / "csc.rsp"
    response_file.write_text("\n".join([*kept, *ADDED_OPTIONS, f'/out:"{output / assembly}"']), encoding="utf-8")
    # With /shared, the compiler server keeps its JIT-compiled code and the references for the next mutant.
    run(["dotnet", str(compiler), "/shared", "/noconfig", f"@{response_file}"], ROOT / project)


def ask_msbuild(project: Path) -> tuple[Path, str, list[str]]:
    """The compiler, the assembly's file name and the compiler's arguments. Like an editor's design-time build, this compiles nothing."""
    answer = json.loads(run([
        "dotnet", "msbuild", str(project), "-t:ResolveReferences;PrepareResources;Compile", "-p:Configuration=Release",
        "-p:BuildProjectReferences=false", "-p:SkipCompilerExecution=true", "-p:ProvideCommandLineArgs=true",
        "-p:NonExistentFile=missing/file",  # an output that is never up to date, so that MSBuild does not skip the compiler's task
        "-getProperty:RoslynTargetsPath,TargetFileName", "-getItem:CscCommandLineArgs",
    ], ROOT))
    properties = answer["Properties"]
    arguments = [item["Identity"] for item in answer["Items"]["CscCommandLineArgs"]]
    return Path(properties["RoslynTargetsPath"], "bincore/csc.dll"), properties["TargetFileName"], arguments


def run(command: list[str], directory: Path) -> str:
    process = subprocess.run(command, cwd=directory, check=False, stdout=subprocess.PIPE, text=True)
    if process.returncode != 0:
        sys.exit(f"{' '.join(command)} failed:\n{process.stdout}")
    return process.stdout


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve())
