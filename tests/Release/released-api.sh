#!/usr/bin/env bash
# Checks that every public member of a released commit is still listed as shipped. The analyzers compare those lists with the code.
#   tests/Release/released-api.sh COMMIT
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

release=${1:?give the commit of a release}
released=$(git grep -h . "$release" -- 'src/*/PublicAPI.Shipped.txt' | sort -u)
missing=$(comm -23 - <(sort -u src/*/PublicAPI.Shipped.txt) <<<"$released")
removed=$(grep -hF '*REMOVED*' src/*/PublicAPI.*.txt || true)
if [[ -n $missing$removed ]]; then
  printf 'FAIL programs written against %s can use these members; restore them:\n%s\n%s\n' "$release" "$missing" "$removed"
  exit 1
fi
echo "ok   all $(wc -l <<<"$released") entries of $release are kept"
