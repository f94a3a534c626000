#!/bin/sh
# The steps of lab.conf: check.sh open|close|roll|deserted ROOM
set -eu
room=$2

request() { curl -fsS -b "$LAB_DATA/cookies" -c "$LAB_DATA/cookies" -X "$1" "$Urls/$2"; }
roll() { echo /roll | dotnet bin/Release/net11.0/Lobby.dll play "$PeerPigeon__SignalingUrl" "$room" ben "$LAB_DATA/$room.key" | tee /dev/stderr; }

request POST login/anna
case $1 in
  open) request PUT "rooms/$room" && request GET "rooms/$room/key" >"$LAB_DATA/$room.key" ;;
  close) request DELETE "rooms/$room" ;;
  roll) roll | grep 'You rolled [1-6]' ;;
  deserted) roll | grep "'roll'" ;;
  *) echo "unknown step: $1" >&2; exit 2 ;;
esac
