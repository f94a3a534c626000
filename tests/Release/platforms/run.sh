#!/usr/bin/env bash
# Tests the builds of build/Publish.proj under Wine and qemu (docs/internals/platform-tests.md). Run it as root on Linux x64.
#
#   tests/Release/platforms/run.sh [win-x64] [linux-arm64] [linux-x64] [services]     the fleet on a build, and the Windows services; all by default
#   tests/Release/platforms/run.sh suite NAME [XUNIT-OPTION…]                         a built test project under Wine, such as Storage
#
# PIGEON_DEBIAN is the directory of a Debian 13 installation. If it is missing, debootstrap creates it, from DEBIAN_MIRROR if that is set.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
debian=$(realpath -m "${PIGEON_DEBIAN:-/var/cache/pigeon-debian}")

install_debian() {
  local packages=(wine wine64 qemu-user python3 gcc-mingw-w64-x86-64-win32 libgcrypt-mingw-w64-dev libgnutls30t64 {libstdc++6,libssl3t64}:{amd64,arm64})
  [[ ! -d $debian/debootstrap ]] || { echo "the installation in $debian was interrupted; unmount anything in it, and delete it" >&2; exit 2; }
  [[ -x $debian/usr/bin/apt-get ]] || debootstrap --variant=minbase trixie "$debian" ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"}
  if ! chroot "$debian" dpkg --status "${packages[@]}" &>/dev/null; then
    chroot "$debian" dpkg --add-architecture arm64
    chroot "$debian" apt-get update -q
    DEBIAN_FRONTEND=noninteractive chroot "$debian" apt-get install -yq --no-install-recommends "${packages[@]}"
  fi
}

# Runs in new namespaces, so no mount, interface or process outlives the test. WebRTC needs an interface other than loopback.
enter_debian() {
  local debian=$1 directory
  shift
  ip -batch - <<<$'link add lan type veth peer name switch\naddress add 192.168.50.2/24 dev lan\nlink set lan up\nlink set switch up\nlink set lo up'
  for directory in proc:proc sys:sysfs tmp:tmpfs dev/shm:tmpfs; do
    mount -t "${directory#*:}" none "$debian/${directory%:*}"
  done
  mount -o bind,ro . "$debian/mnt"
  chroot "$debian" env -i PATH=/usr/bin HOME=/tmp LANG=C.UTF-8 python3 -Bu /mnt/tests/Release/platforms/main.py "$@" || exit
}

((EUID == 0)) || { echo "run this script as root: it needs chroot and namespaces" >&2; exit 2; }
install_debian
if [[ ${1:-} == suite ]]; then
  dotnet msbuild tests/Release/platforms/WindowsRuntime.proj -restore -t:Assemble -v:quiet
fi
export -f enter_debian
exec unshare --net --mount --pid --fork --kill-child bash -ec 'enter_debian "$@"' bash "$debian" "$@"
