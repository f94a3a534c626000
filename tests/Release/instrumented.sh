#!/usr/bin/env bash
# Runs the serializers' tests under coverlet, which rewrites the IL of their message types. It needs a Release build.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

name=PeerPigeon.Actors.Tests
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Coverlet changes the assembly in place, and other suites use the original meanwhile.
cp -r "tests/$name/bin/Release/net11.0" "$scratch/bin"
collector=$(dotnet msbuild "tests/$name" -t:SetXPlatDataCollectorPath -getProperty:VSTestTestAdapterPath)
classes=$(basename -s .cs "tests/$name/Serialization/"*Tests.cs | grep -vx UnnamedFieldTests | sed "s/^/FullyQualifiedName~$name./" | paste -sd '|')

dotnet test "$scratch/bin/$name.dll" --filter "$classes" --settings tests/tests.runsettings --results-directory "$scratch/results" \
  --test-adapter-path "${collector##*;}" \
  --collect "XPlat Code Coverage;Format=lcov;IncludeTestAssembly=true;Include=[$name]*;ExcludeAssembliesWithoutSources=None"

# Coverlet only warns if it cannot instrument an assembly.
for getter in get_EventId get_Total; do
  if ! grep -rqE "^FNDA:[1-9].*MemberRuleTests/Receipt::$getter" "$scratch/results"; then
    echo "FAIL coverlet has recorded no call of Receipt.$getter, so the message types were not instrumented"
    exit 1
  fi
done
echo "ok   the message types were instrumented"
