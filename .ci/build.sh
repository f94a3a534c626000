# shellcheck shell=bash
# Builds and downloads what the checks need, because they run without a network.

previous_release=ecfd8e61 # 0.7.0

tool=src/PeerPigeon.Cli/bin/Release/net11.0
previous_tool=artifacts/ci/$previous_release/tool

# The manual's test project references every library, also the outbox and a database provider.
libraries=tests/System/PeerPigeon.Docs.Tests/bin/Release/net11.0
previous_libraries=artifacts/ci/$previous_release/libraries

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_UI_LANGUAGE=en PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD=1

# A node that the build leaves behind would run the tests outside of their network namespace.
export MSBUILDDISABLENODEREUSE=1

# Some images turn the compiler server off. Each project then JIT-compiles the analyzers again, which nearly triples the build time.
export UseSharedCompilation=true

# The compiler and the scripts' processes are too short-lived to repay these, like the tests (tests/tests.runsettings).
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

# A test fails instead of being skipped if a tool is missing, and takes its packages from these folders.
export PIGEON_REQUIRE_INTEROP=1
export PIGEON_FEED=$PWD/artifacts/ci/feed
export PIGEON_OFFLINE_PACKAGES=${NUGET_PACKAGES:-$HOME/.nuget/packages}

install_npm_packages() {
  local folder
  for folder in tests/{System/PeerPigeon.Interop,PeerPigeon.Dashboard}.Tests/bin/Release/net11.0/npm; do
    step npm ci --prefix "$folder" --ignore-scripts --no-audit --no-fund --loglevel error
    # This copy tells the tests that the packages are installed.
    cp "$folder/package-lock.json" "$folder/installed.txt"
  done
}

# The client for web pages, and the samples that use it.
install_page_packages() {
  local folder
  for folder in src/peerpigeon-pages docs/samples/{Lobby,Tenants}; do
    step npm ci --prefix "$folder" --ignore-scripts --no-audit --no-fund --loglevel error
  done
}

# Tests publish single and trimmed files, which needs the trimmer and the runtime packs.
download_runtime_packs() {
  step dotnet restore src/PeerPigeon.Cli --use-current-runtime -p:PublishSingleFile=true -p:SelfContained=true \
    -p:PublishReadyToRun=true -p:NuGetLockFilePath=obj/runtime-packs.lock.json --artifacts-path artifacts/ci/runtime-packs -v quiet
}

pack() {
  rm -rf "$PIGEON_FEED"
  step dotnet pack PeerPigeon.Actors.sln -c Release -v quiet -o "$PIGEON_FEED"
  use_precompiled_assemblies
}

# Gives the tests the assemblies that packing has precompiled, which saves a third of a short process's CPU time. The next build undoes this.
use_precompiled_assemblies() {
  local precompiled name copy
  for precompiled in src/PeerPigeon.Cli/obj/Release/net11.0/linux-{x64,arm64}/R2R/*.dll; do
    name=$(basename "$precompiled")
    for copy in tests/{,System/}*/bin/Release/net11.0/"$name"; do
      if cmp -s "$tool/$name" "$copy"; then
        cp --remove-destination "$precompiled" "$copy"
      fi
    done
  done
}

# build_previous_release PROJECT DESTINATION
build_previous_release() {
  local project=$1 destination=$2 sources
  if [[ -d $destination ]]; then
    return
  fi
  if ! git cat-file -e "$previous_release^{commit}" 2>/dev/null; then
    refuse "this clone lacks the previous release, commit $previous_release; run git fetch --unshallow"
  fi
  sources=$(mktemp -d)
  git archive "$previous_release" | tar -x -C "$sources"
  # It may target an earlier .NET, so it is built with this SDK and runs on this runtime.
  cp global.json "$sources"
  step dotnet build "$sources/$project" -c Release -v quiet -p:GenerateDocumentationFile=false -p:TreatWarningsAsErrors=false \
    -p:RollForward=Major -p:UseAppHost=false
  # An interrupted copy must not pass for a build.
  mkdir -p "$destination.partial"
  cp -r "$sources/$project"/bin/Release/net*/. "$destination.partial"
  mv "$destination.partial" "$destination"
  rm -rf "$sources"
}
