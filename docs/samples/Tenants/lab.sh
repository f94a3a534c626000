#!/bin/sh
# The programs and checks of lab.conf.
set -eu

api() { curl -fsS --max-time 20 -H "Authorization: Bearer $AdminToken" "$@"; }

case ${1-} in
  database) # PostgreSQL refuses to run as root. In a user namespace it has another id, and can still enter the lab's private directory.
    postgres="unshare --ipc --map-user=65534 $(ls -d /usr/lib/postgresql/*/bin | tail -1)"
    $postgres/initdb -D "$LAB_DATA/data" -U shop -A trust -E UTF8 --locale=C --no-sync >/dev/null
    echo 'host all all all trust' >>"$LAB_DATA/data/pg_hba.conf" # Only the lab's machines can reach it.
    exec $postgres/postgres -D "$LAB_DATA/data" -h '*' -k "$LAB_DATA" -F -c dynamic_shared_memory_type=mmap
    ;;
  add) # On a replica: adds a tenant, and saves its key for its till.
    api -X PUT -o "$LAB_SHARED/$2.key" "$Urls/tenants/$2"
    ;;
  till) # Orders until closing time. Each run of the sample's till sends 60 orders, and waits for their receipts.
    until [ -e "$LAB_SHARED/closing" ]; do
      seq 60 >>"$LAB_DATA/orders"
      dotnet bin/Release/net11.0/Tenants.dll till "$PeerPigeon__SignalingUrl" "$2" "$LAB_SHARED/$2.key" "$PeerPigeon__StatePath" 60 |
        tee -a "$LAB_DATA/receipts"
    done
    ;;
  check) # On a replica, after the tills have exited: a tenant has one booking for each order, and its till has a receipt for each booking.
    cd "$LAB_DATA"
    api -o bookings.json "$Urls/tenants/$2/bookings"
    grep -o '"orderId":"[^"]*"' bookings.json | cut -d'"' -f4 | sort >booked
    sed -n 's/.* has booked order //p' "$LAB_SHARED/$3/receipts" | sort -u >confirmed
    comm -23 confirmed booked | sed "s/^/$3 has a receipt, but $2 has no booking: /"
    comm -13 confirmed booked | sed "s/^/booked twice, or without a receipt: /"
    orders=$(wc -l <"$LAB_SHARED/$3/orders")
    echo "$2: $orders orders, $(wc -l <booked) bookings, $(wc -l <confirmed) receipts"
    cmp -s confirmed booked && [ "$orders" -eq "$(wc -l <booked)" ]
    ;;
  *)
    echo "usage: lab.sh database | add TENANT | till TENANT | check TENANT TILL" >&2
    exit 2
    ;;
esac
