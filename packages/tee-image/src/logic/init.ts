import { shellQuote } from '@mosaik/core/internal'

/** Settings for the guest's `/init` script. */
export interface InitSettings {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly modules: readonly string[]
  /** Whether to start an SSH server for the keys in the image. */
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

/** Path of the script that `udhcpc` runs when it gets a lease. `udhcpc` cannot configure an address by itself. */
export const DHCP_SCRIPT = 'usr/lib/mosaik/dhcp'

/** The script that applies the address, route and name servers of a DHCP lease. */
export const dhcpScript = `#!/bin/sh
[ "$1" = bound ] || [ "$1" = renew ] || exit 0
ip addr show dev "$interface" | grep -q " $ip/" || { ip addr flush dev "$interface"; ip addr add "$ip/\${mask:-24}" dev "$interface"; }
for gateway in $router; do ip route replace default via "$gateway" dev "$interface"; break; done
: >/etc/resolv.conf
for server in $dns; do echo "nameserver $server" >>/etc/resolv.conf; done
`

/**
 * Shell commands that power the guest off:
 * 1. `stty` changes nothing, but blocks until the console has printed everything. Without it, the program's last lines
 *    may be lost.
 * 2. `echo o` tells the kernel to power off.
 * 3. The endless loop keeps this script running meanwhile. The script is the first process, and Linux panics if that
 *    process exits.
 */
const POWER_OFF = 'stty onlcr 2>/dev/null; echo o >/proc/sysrq-trigger; while :; do :; done'

/**
 * Generates the `/init` shell script. It mounts the usual file systems, brings up the network if the image has the
 * tools for it, runs the program, and powers the guest off. If the image contains only busybox, the script uses busybox
 * for all commands.
 */
export function initScript({ command, env, modules, hasSsh }: InitSettings): string {
  const mount = ([type, path]: readonly [string, string]): string =>
    `mkdir -p ${path} 2>/dev/null; mount -t ${type} ${type} ${path} 2>/dev/null`
  const dhcp = `udhcpc -i eth0 -s /${DHCP_SCRIPT}`
  return [
    '#!/bin/sh',
    'export PATH=/usr/sbin:/usr/bin:/sbin:/bin',
    // If the image has no `mount` program, mount /proc with busybox and install busybox's commands. Test for the file
    // /bin/mount, and not with `command -v mount`. That command would also find the `mount` built into busybox's shell,
    // which works only once /proc is mounted.
    'if ! [ -e /bin/mount ]; then busybox mkdir -p /proc; busybox mount -t proc proc /proc; busybox --install -s /usr/bin; fi',
    ...MOUNTS.map(mount),
    ...modules.map((name) => `modprobe ${shellQuote(name)} || echo ${shellQuote(`init: cannot load the module ${name}`)}`),
    mount(['configfs', '/sys/kernel/config']), // Mounted after the modules are loaded, because configfs may be one of them.
    'if command -v ip >/dev/null; then ip link set lo up; ip link set eth0 up 2>/dev/null; fi',
    // DHCP runs once before the program starts, and then in the background to renew the lease.
    `if command -v udhcpc >/dev/null && [ -e /sys/class/net/eth0 ]; then ${dhcp} -q -n >/dev/null 2>&1; ${dhcp} -f >/dev/null 2>&1 & fi`,
    ...(hasSsh ? ['mkdir -p /etc/dropbear; dropbear -R -s || echo "init: nobody can log in"'] : []),
    ...Object.entries(env).map(([name, value]) => `export ${name}=${shellQuote(value)}`),
    command.map(shellQuote).join(' '),
    'echo "init: the program has ended with status $?"',
    POWER_OFF,
    '',
  ].join('\n')
}
