#!/usr/bin/env bash
# Compiles each mutant into a temporary copy of the build, and lets the simulation or IsolationTests find it.
#   tests/Release/mutants/run.sh [--seeds N] [--no-build] [NAME…]   prints, per mutant: the checker that caught it, the scenario, the first seed
#   tests/Release/mutants/run.sh --check                            only checks that every patch still applies
# Exit 3 when one is not caught. A mutant is a patch to src/ that breaks one guarantee. --no-build uses the checkout's Release build as it is.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."

if [[ "${1:-}" == --check ]]; then
  for patch in tests/Release/mutants/*.patch; do
    patch -p1 --dry-run --force --silent <"$patch" || { echo "$patch does not apply any more: create it again" >&2; exit 1; }
  done
  exit 0
fi

seeds=100
builds=true
while [[ ${1:-} == -* ]]; do
  case $1 in
    --seeds) seeds=${2:?give the number of seeds}; shift 2 ;;
    --no-build) builds=false; shift ;;
    *) echo "unknown option $1; use [--seeds N] [--no-build] [NAME…], or --check" >&2; exit 2 ;;
  esac
done
names=("$@")
if [[ ${#names[@]} -eq 0 ]]; then
  for patch in tests/Release/mutants/*.patch; do names+=("$(basename "$patch" .patch)"); done
fi

# A patch for IsolationTests names the rule that it breaks there.
rule() { sed -n '1s/^rule: //p' "tests/Release/mutants/$1.patch"; }

# The project whose program checks a mutant.
checker() {
  if [[ -n $(rule "$1") ]]; then echo tests/PeerPigeon.Actors.Tests; else echo src/PeerPigeon.Cli; fi
}

build_checkers() {
  local name project
  for project in $(for name in "${names[@]}"; do checker "$name"; done | sort -u); do
    dotnet build "$project" -c Release -v quiet >"$scratch/build.log" 2>&1 || { cat "$scratch/build.log"; exit 1; }
  done
}

build_mutant() {
  rm -rf "$scratch/mutant"
  cp -r "$(checker "$1")/bin/Release/net11.0" "$scratch/mutant"
  python3 -B tests/Release/mutants/compile.py "tests/Release/mutants/$1.patch" "$scratch/mutant"
}

# Prints a scenario's first violation, or else its result. One process runs all seeds, because its start takes longer than most seeds.
simulate() {
  local scenario=$1
  exec 3< <(exec dotnet "$scratch/mutant/pigeon.dll" sim "$scenario" --seeds "$seeds" --json 2>"$scratch/errors.log")
  local simulation=$!
  grep -m1 -E '"checker":|"violations":' <&3 || true
  kill -KILL "$simulation" 2>/dev/null || true
}

# The scenario that is about the broken guarantee comes first; soak mixes all of them.
scenarios() {
  if [[ -n $(rule "$1") ]]; then return; fi
  case $1 in
    ignore-strict) echo strict soak ;;
    disallow-keeps-links) echo disallow soak ;;
    unknown-is-empty) echo hub-restart soak ;;
    documents-of-any-network) echo storage ;;
    *) echo fallback soak ;;
  esac
}

for name in "${names[@]}"; do
  [[ -f tests/Release/mutants/$name.patch ]] || { echo "there is no mutant $name in tests/Release/mutants" >&2; exit 2; }
done
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
if $builds; then build_checkers; fi
missed=0
for name in "${names[@]}"; do
  build_mutant "$name"
  caught=
  rule=$(rule "$name")
  if [[ -n $rule ]]; then
    out=$(dotnet test "$scratch/mutant/PeerPigeon.Actors.Tests.dll" --filter FullyQualifiedName~.Isolation.IsolationTests. \
      --settings tests/tests.runsettings --results-directory "$scratch/results") || true
    caught=$(grep -om1 "violates $rule ([^)]*)" <<<"$out") && echo "$name: $caught (IsolationTests)"
  fi
  for scenario in $(scenarios "$name"); do
    out=$(simulate "$scenario")
    if [[ $out =~ \"checker\":\"([A-Za-z]+)\",\"seed\":([0-9]+) ]]; then
      caught=${BASH_REMATCH[1]}
      echo "$name: $caught ($scenario, seed ${BASH_REMATCH[2]})"
      break
    elif [[ -z $out ]]; then
      echo "$name: $scenario did not run: $(<"$scratch/errors.log")" >&2
      exit 1
    fi
  done
  if [[ -z $caught ]]; then echo "$name: NOT CAUGHT in $seeds seeds"; missed=3; fi
done
exit $missed
