#!/usr/bin/env bash
# Applies each mutant to a copy of the working tree and lets the simulation find it.
#   tests/Release/mutants/run.sh [--seeds N] [NAME…]      prints, per mutant: the checker that caught it, the scenario, the first seed
#   tests/Release/mutants/run.sh --check                  only checks that every patch still applies
# Exit 3 when one is not caught. A mutant is a patch to src/ that breaks one guarantee.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

if [[ "${1:-}" == --check ]]; then
  for patch in tests/Release/mutants/*.patch; do
    patch -p1 --dry-run --force --silent <"$patch" || { echo "$patch does not apply any more: create it again" >&2; exit 1; }
  done
  exit 0
fi

seeds=100
if [[ "${1:-}" == --seeds ]]; then seeds=$2; shift 2; fi
names=("$@")
if [[ ${#names[@]} -eq 0 ]]; then
  for patch in tests/Release/mutants/*.patch; do names+=("$(basename "$patch" .patch)"); done
fi

# A patch for the lifetime scenario names its plan in its first line.
plan() { sed -n '1s/^plan: //p' "tests/Release/mutants/$1.patch"; }

# A patch for IsolationTests names the rule that it breaks there.
rule() { sed -n '1s/^rule: //p' "tests/Release/mutants/$1.patch"; }

projects() { sed -n 's|^+++ b/src/\([^/]*\)/.*|\1|p' "tests/Release/mutants/$1.patch" | sort -u; }

build() {
  local options=(-c Release -v q -p:TreatWarningsAsErrors=false -p:GenerateDocumentationFile=false)
  dotnet build "$copy/$1" "${options[@]}" "${@:2}" >"$copy/build.log" 2>&1 || { cat "$copy/build.log"; exit 1; }
}

# Compiles only the patched projects into a copy of the tool, so a patch must not change a constant or a signature that another project uses.
build_mutant() {
  local project
  rm -rf "$copy/mutant"
  cp -r "$copy/original" "$copy/mutant"
  for project in $(projects "$1"); do
    build "src/$project" --no-restore --no-dependencies
    cp "$copy/src/$project/bin/Release/net10.0/$project.dll" "$copy/mutant"
  done
}

# Prints a scenario's first violation, or else its result. One process runs all seeds, because its start takes longer than most seeds.
simulate() {
  local name=$1 scenario=$2 options=()
  case $scenario in
    attack) options=(--plan impersonate --nodes 30) ;;
    lifetime) options=(--plan "$(plan "$name")") ;;
  esac
  exec 3< <(exec dotnet "$copy/mutant/pigeon.dll" sim "$scenario" "${options[@]}" --seeds "$seeds" --json 2>"$copy/errors.log")
  local simulation=$!
  grep -m1 -E '"checker":|"violations":' <&3 || true
  kill -KILL "$simulation" 2>/dev/null || true
}

# The scenario that is about the broken promise comes first; soak mixes all of them.
scenarios() {
  if [[ -n $(rule "$1") ]]; then return; fi
  if [[ -n $(plan "$1") ]]; then echo lifetime; return; fi
  case $1 in
    ignore-strict) echo strict soak ;;
    disallow-keeps-links) echo disallow soak ;;
    unknown-is-empty | delay-runs-while-unknown | hub-counts-double-after-restart) echo hub-restart soak ;;
    fall-is-never-called-off) echo called-off soak ;;
    unreachable-counts-as-home) echo unreachable soak ;;
    count-own-former-id) echo former-id soak ;;
    no-damping | no-dwell) echo flapping soak ;;
    renewal-is-a-write) echo cut-off soak ;;
    misses-are-not-reported | slowest-sets-the-pace) echo slow ;;
    managed-*) echo managed ;;
    private-in-clear) echo private ;;
    any-spelling-is-trusted | empty-signature-counts | known-key-is-not-required | encrypted-is-believed) echo attack ;;
    own-documents-are-not-loaded | told-is-taken | owner-is-not-checked | revoked-reader-stays | documents-of-any-network) echo storage ;;
    *) echo fallback soak ;;
  esac
}

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
git ls-files -z | tar cf - --null -T - | tar xf - -C "$copy"
build src/PeerPigeon.Cli
cp -r "$copy/src/PeerPigeon.Cli/bin/Release/net10.0" "$copy/original"
missed=0
for name in "${names[@]}"; do
  patch -d "$copy" -p1 -s <"tests/Release/mutants/$name.patch"
  caught=
  rule=$(rule "$name")
  if [[ -n $rule ]]; then
    build tests/PeerPigeon.Actors.Tests
    out=$(dotnet test "$copy/tests/PeerPigeon.Actors.Tests" -c Release --no-build --filter IsolationTests) || true
    caught=$(grep -om1 "violates $rule ([^)]*)" <<<"$out") && echo "$name: $caught (IsolationTests)"
  else
    build_mutant "$name"
  fi
  for scenario in $(scenarios "$name"); do
    out=$(simulate "$name" "$scenario")
    if [[ $out =~ \"checker\":\"([A-Za-z]+)\",\"seed\":([0-9]+) ]]; then
      caught=${BASH_REMATCH[1]}
      echo "$name: $caught ($scenario, seed ${BASH_REMATCH[2]})"
      break
    elif [[ -z $out ]]; then
      echo "$name: $scenario did not run: $(<"$copy/errors.log")" >&2
      exit 1
    fi
  done
  if [[ -z $caught ]]; then echo "$name: NOT CAUGHT in $seeds seeds"; missed=3; fi
  patch -d "$copy" -p1 -s -R <"tests/Release/mutants/$name.patch"
done
exit $missed
