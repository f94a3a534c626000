#!/bin/sh
# A till in lab.conf. It repeats each sale until its shop confirms it, and then records the sale for check.sh.
# After SIGTERM it finishes the current sale, which the shop may already have saved.
trap 'closing=yes' TERM
closing= receipt=0
until [ "$closing" ]; do
  receipt=$((receipt + 1))
  until curl -fs --max-time 10 http://127.0.0.1:5000/sales -H 'Content-Type: application/json' \
    -d "{\"receipt\":\"$receipt\",\"amount\":$receipt.25,\"cashier\":\"Ada\"}"; do
    sleep 0.5
  done
  echo "$SHOP $receipt $receipt.25" >>"$LAB_DATA/confirmed"
  sleep 0.5
done
exit 0
