/** What the first program of the guest does. */
export interface Start {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly modules: readonly string[]
  /** Whether those with a key in the image may log in. */
  readonly hasSsh: boolean
}

const MOUNTS = [
  ['proc', '/proc'],
  ['sysfs', '/sys'],
  ['devtmpfs', '/dev'],
  ['devpts', '/dev/pts'],
  ['tmpfs', '/run'],
  ['securityfs', '/sys/kernel/security'],
] as const

/** Where `udhcpc` finds what to do with an address: it has no way of its own to set one. */
export const DHCP_SCRIPT = 'usr/lib/mosaik/dhcp'

/** Sets the address, the route and the name servers that the network has offered. */
export const dhcpScript = `#!/bin/sh
[ "$1" = bound ] || [ "$1" = renew ] || exit 0
ip addr show dev "$interface" | grep -q " $ip/" || { ip addr flush dev "$interface"; ip addr add "$ip/\${mask:-24}" dev "$interface"; }
for gateway in $router; do ip route replace default via "$gateway" dev "$interface"; break; done
: >/etc/resolv.conf
for server in $dns; do echo "nameserver $server" >>/etc/resolv.conf; done
`

/**
 * `stty` changes nothing, but returns only when the console has printed everything; otherwise the program's last lines may be lost. Linux panics when its first
 * process ends, so the script must not.
 */
const POWER_OFF = 'stty onlcr 2>/dev/null; echo o >/proc/sysrq-trigger; while :; do :; done'

/**
 * `/init` as a script for the image's shell: mounts what programs expect, brings up the network if the image can, runs the program, and powers the guest off. In an
 * image whose only tool is busybox, that provides the commands.
 */
export function initScript({ command, env, modules, hasSsh }: Start): string {
  const mount = ([type, path]: readonly [string, string]): string =>
    `mkdir -p ${path} 2>/dev/null; mount -t ${type} ${type} ${path} 2>/dev/null`
  const dhcp = `udhcpc -i eth0 -s /${DHCP_SCRIPT}`
  return [
    '#!/bin/sh',
    'export PATH=/usr/sbin:/usr/bin:/sbin:/bin',
    // Not `command -v`, which also finds what busybox could run if /proc were there.
    'if ! [ -e /bin/mount ]; then busybox mkdir -p /proc; busybox mount -t proc proc /proc; busybox --install -s /usr/bin; fi',
    ...MOUNTS.map(mount),
    ...modules.map((name) => `modprobe ${quoted(name)} || echo ${quoted(`init: cannot load the module ${name}`)}`),
    mount(['configfs', '/sys/kernel/config']), // may be one of the modules
    'if command -v ip >/dev/null; then ip link set lo up; ip link set eth0 up 2>/dev/null; fi',
    // Once before the program starts, then in the background: addresses are only lent.
    `if command -v udhcpc >/dev/null && [ -e /sys/class/net/eth0 ]; then ${dhcp} -q -n >/dev/null 2>&1; ${dhcp} -f >/dev/null 2>&1 & fi`,
    ...(hasSsh ? ['mkdir -p /etc/dropbear; dropbear -R -s || echo "init: nobody can log in"'] : []),
    ...Object.entries(env).map(([name, value]) => `export ${name}=${quoted(value)}`),
    command.map(quoted).join(' '),
    'echo "init: the program has ended with status $?"',
    POWER_OFF,
    '',
  ].join('\n')
}

/** For a shell. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`
}
