#!/bin/sh
# Provides what `pnpm test:system` needs on Debian. As root, it installs the tools for NATs, an emulator, a TPM and a browser.
# It also downloads the shell, kernel and firmware from which the boot test builds its image, and other runtimes and bundlers.
set -eu
if [ "$(id -u)" = 0 ]; then
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends iproute2 nftables qemu-system-x86 swtpm chromium >/dev/null
fi
"$(dirname "$0")/toolchains.sh"
directory=$(dirname "$0")/../node_modules/.cache/boot
mkdir -p "$directory"
cd "$directory"
kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \(linux-image-[0-9][^ ]*\).*/\1/p' | head -n 1)
rm -f ./*.deb
apt-get download -qq busybox-static ovmf "$kernel"

# promtool checks the metrics and the alert rules. Its package is only unpacked, because installing it would start a Prometheus server.
mkdir -p ../promtool
cd ../promtool
rm -f ./*.deb
# Debian 12 ships it in the package of the server, and later releases in a package of its own.
apt-get download -qq promtool 2>/dev/null || apt-get download -qq prometheus
dpkg-deb --fsys-tarfile ./*.deb | tar -x --strip-components=3 ./usr/bin/promtool
rm ./*.deb
