#!/bin/sh
# Provides what `pnpm test:system` needs on Debian: Bun, Deno, bundlers, promtool and Redis, and as root the tools for NATs and a browser.
# `--campaign` adds more runtimes and platforms, Prometheus, and the emulator, TPM, shell, kernel and firmware of the boot test.
set -eu
case "$*" in
  '') emulator= ;;
  --campaign) emulator='qemu-system-x86 swtpm debootstrap' ;;
  *) echo "usage: $0 [--campaign]" >&2 && exit 2 ;;
esac
if [ "$(id -u)" = 0 ]; then
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends iproute2 nftables chromium sqlite3 curl $emulator >/dev/null
fi
"$(dirname "$0")/toolchains.sh" "$@"
if [ -n "$emulator" ]; then
  "$(dirname "$0")/platforms/install.sh" || echo 'the campaign will leave out the platforms that could not be installed' >&2
fi
directory=$(dirname "$0")/../node_modules/.cache/boot
mkdir -p "$directory"
cd "$directory"
if [ -n "$emulator" ]; then
  kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: \(linux-image-[0-9][^ ]*\).*/\1/p' | head -n 1)
  rm -f ./*.deb
  apt-get download -qq busybox-static ovmf "$kernel"
fi

# promtool checks the metrics and the alert rules. Its package is only unpacked, because installing it would start a Prometheus server.
mkdir -p ../promtool
cd ../promtool
rm -f ./*.deb
# Debian 12 ships it in the package of the server, and later releases in a package of its own.
apt-get download -qq promtool 2>/dev/null || apt-get download -qq prometheus
dpkg-deb --fsys-tarfile ./*.deb | tar -x --strip-components=3 ./usr/bin/promtool
if [ "$*" = --campaign ]; then
  apt-get download -qq prometheus
  dpkg-deb --fsys-tarfile ./prometheus_*.deb | tar -x --strip-components=3 ./usr/bin/prometheus
fi
rm ./*.deb

# The adapters are compared with Redis. It is unpacked too, with the libraries that a base system lacks.
mkdir -p ../redis
cd ../redis
rm -f ./*.deb
apt-get download -qq redis-server redis-tools libatomic1 libjemalloc2 liblzf1
for package in ./*.deb; do dpkg-deb --extract "$package" .; done
rm ./*.deb
