#!/bin/sh
# Downloads what the boot test of tee-image needs, with the package manager of Debian or Ubuntu: shell, kernel and firmware of the release that runs here.
set -eu
directory=$(dirname "$0")/../node_modules/.cache/boot
mkdir -p "$directory"
cd "$directory"
kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \(linux-image-[0-9][^ ]*\).*/\1/p' | head -n 1)
rm -f ./*.deb
apt-get download busybox-static ovmf "$kernel"
