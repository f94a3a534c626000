#!/bin/sh
# The checks of lab.conf. A sale is a line with its shop, receipt and amount.
set -eu
cd "$LAB_DATA"

confirmed() { sort "$LAB_SHARED"/till-*/confirmed; }

booked() {
  curl -fsS --max-time 10 -o ledger.json "$Urls/sales" &&
    tr '}' '\n' <ledger.json | sed -n 's/.*"shop":"\([^"]*\)","receipt":"\([^"]*\)","amount":\([0-9.]*\).*/\1 \2 \3/p' | sort
}

case ${1-} in
  selling) # On a till: waits until its shop has confirmed five more sales.
    touch confirmed
    goal=$(($(wc -l <confirmed) + 5))
    until [ "$(wc -l <confirmed)" -ge "$goal" ]; do sleep 0.5; done
    ;;
  booking) # On an office: waits until the ledger has the sales that were confirmed so far.
    confirmed >expected
    while booked | comm -23 expected - >missing && [ -s missing ]; do
      echo "$(wc -l <missing) sales are not booked yet"
      sleep 1
    done
    ;;
  ledger) # On an office, after the tills have stopped: the ledger has each confirmed sale once, and nothing else.
    confirmed >expected
    booked >actual
    comm -23 expected actual | sed 's/^/confirmed but not booked: /'
    comm -13 expected actual | sed 's/^/booked twice, or never confirmed: /'
    echo "$(wc -l <expected) sales confirmed, $(wc -l <actual) booked"
    [ -s expected ] && cmp -s expected actual || exit 1
    grep -q '"cashier":"Ada"' ledger.json || { echo "no sale was booked with version 2"; exit 1; }
    ;;
  *)
    echo "usage: check.sh selling|booking|ledger" >&2
    exit 2
    ;;
esac
