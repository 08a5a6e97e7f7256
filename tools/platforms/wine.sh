#!/bin/sh
# unshare --mount wine.sh ROOT BIN ARGUMENT...: runs BIN/node.exe with the Wine of the Debian in ROOT, in the current directory.
set -eu
root=$1
mount --rbind /dev "$root/dev"
mount --rbind /proc "$root/proc"
mount --rbind /sys "$root/sys"
mount --bind "$2" "$root/opt"
mount --bind . "$root/mnt"
shift 2
exec chroot "$root" env -i -C /mnt HOME=/root PATH=/usr/bin MOSAIK_ZERO_CONFIG=machine MOSAIK_MACHINE_DIR=machine \
  WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml=;winedbg.exe=d' wine /opt/node.exe "$@"
