import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'

// A small internet in private network namespaces: hosts, their gateways, and one router between them. It has no link to
// the machine's network, and the kernel removes it when the process that owns it ends.

/** The kind of gateway between a site's host and the internet. */
export type Site =
  /** No gateway: the host has the public address. */
  | 'public'
  /** A NAT that maps a socket to the same port for every destination, and a firewall that drops unsolicited packets. */
  | 'home'
  /** The same NAT with no firewall. A packet from an unknown sender reserves the port for that sender, and the socket gets another one. */
  | 'bare'
  /** NAT that maps a socket to a new random port for every peer, and the firewall of `home`. */
  | 'symmetric'
  /** NAT that forwards all ports to the host. */
  | 'cloud'
  /** `bare` that forwards port 4001. */
  | 'docker'
  /** `home` that blocks UDP. */
  | 'tcp'

/** The missing prerequisite of the lab, if any. It needs root, `unshare`, iproute2 and nftables. */
export const labMissing: string | undefined = whatIsMissing()

function whatIsMissing(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'needs root on Linux'
  const absent = ['unshare', 'nsenter', 'ip', 'nft'].filter((tool) => spawnSync(tool, ['--version']).error !== undefined)
  if (absent.length > 0) return `needs ${absent.join(', ')}; install util-linux, iproute2 and nftables`
  return spawnSync('unshare', ['--net', '--mount', 'true']).status === 0 ? undefined : 'may not make network namespaces'
}

/** A running lab. Disposing it ends everything that was started in it. */
export interface Lab extends AsyncDisposable {
  /** Cleanups that run when the lab ends, before its hosts are removed. */
  readonly ending: (() => Promise<void>)[]
  /** Returns the prefix that makes a command run on a host. */
  on(host: string): string[]
  /** Runs shell commands on a gateway (`home1-gw`) or a host. */
  run(host: string, commands: string): void
  /** Gives a site another public address. Its gateway forgets all mappings, as when a provider renumbers at night. */
  renumber(site: string): void
}

const ROUTER = '198.51.100.1'
/** The router drops datagrams with a lower hop limit, so that sites appear to be this many hops apart. */
const HOPS = 8

/** Makes a lab of these sites. `neighbours` are second hosts behind the gateway of a site. */
export async function makeLab(sites: Readonly<Record<string, Site>>, neighbours: Readonly<Record<string, string>> = {}): Promise<Lab> {
  const names = Object.keys(sites)
  const script = [
    'mount -t tmpfs tmpfs /run/netns',
    host('router'),
    `ip -n router addr add ${ROUTER}/32 dev lo`,
    'ip netns exec router sysctl -qw net.ipv4.ip_forward=1',
    nft('router', `table ip distance { chain transit { type filter hook forward priority filter; ip ttl lt ${HOPS} drop; }; }`),
    ...names.map((name, i) => site(name, sites[name]!, i + 1)),
    ...Object.entries(neighbours).map(([name, beside]) => host(name) + join(name, `${beside}-gw`, 3)),
    'echo ready',
    'read -r _ || true',
  ]
  const holder = spawn('unshare', ['--net', '--mount', 'sh', '-ec', `mkdir -p /run/netns\n${script.join('\n')}`])
  const complaints = text(holder.stderr)
  const ended = once(holder, 'exit')
  await Promise.race([once(holder.stdout, 'data'), ended.then(async () => Promise.reject(new Error(`no lab: ${await complaints}`)))])
  const on = (name: string): string[] => ['nsenter', `--net=${['/proc', holder.pid, 'root', 'run/netns', name].join('/')}`]
  const run = (name: string, commands: string): void => {
    const [command, ...args] = on(name)
    execFileSync(command!, [...args, 'sh', '-ec', commands])
  }
  const ending: (() => Promise<void>)[] = []
  return {
    ending,
    on,
    run,
    renumber(name) {
      const number = names.indexOf(name) + 1
      const gateway = sites[name] === 'public' ? name : `${name}-gw`
      run('router', `ip route del ${publicAddress(number)}; ip route add ${publicAddress(number + 100)} dev to${number}`)
      run(
        gateway,
        `ip addr del ${publicAddress(number)}/32 dev wan; ip addr add ${publicAddress(number + 100)}/32 dev wan
        ip route replace ${ROUTER} dev wan; ip route replace default via ${ROUTER}`,
      )
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(ending.map((end) => end()))
      holder.stdin.end()
      await ended
    },
  }
}

/** The address of the n-th site, from 1. */
export const publicAddress = (n: number): string => `203.0.113.${n}`

const host = (name: string): string => `ip netns add ${name}; ip -n ${name} link set lo up\n`

const nft = (name: string, rules: string): string => `ip netns exec ${name} nft -f - <<'RULES'\n${rules}\nRULES`

function site(name: string, kind: Site, number: number): string {
  const outer = kind === 'public' ? name : `${name}-gw`
  const address = publicAddress(number)
  const wan = `${host(outer)}
    ip link add to${number} netns router type veth peer name wan netns ${outer}
    ip -n router link set to${number} up
    ip -n router route add ${address} dev to${number}
    ip -n ${outer} link set wan up
    ip -n ${outer} addr add ${address}/32 dev wan
    ip -n ${outer} route add ${ROUTER} dev wan
    ip -n ${outer} route add default via ${ROUTER}`
  if (kind === 'public') return wan
  return `${wan}
    ip netns exec ${outer} sysctl -qw net.ipv4.ip_forward=1
    ip -n ${outer} link add lan address 02:00:00:00:00:01 type bridge
    ip -n ${outer} addr add 10.0.0.1/24 dev lan
    ip -n ${outer} link set lan up
    ${host(name)}${join(name, outer, 2)}
    ${nft(outer, gatewayRules(kind))}`
}

/** Attaches a host to a gateway. All sites use the same private addresses, as real homes do. */
function join(name: string, gateway: string, last: number): string {
  return `ip link add port${last} netns ${gateway} type veth peer name eth0 netns ${name}
    ip -n ${gateway} link set port${last} master lan up
    ip -n ${name} link set eth0 up
    ip -n ${name} addr add 10.0.0.${last}/24 dev eth0
    ip -n ${name} route add default via 10.0.0.1`
}

function gatewayRules(kind: Site): string {
  const toHost = { cloud: 'dnat to 10.0.0.2', docker: 'th dport 4001 dnat to 10.0.0.2' }[kind as string]
  const nat = `table ip translation {
    chain arriving { type nat hook prerouting priority dstnat; ${toHost === undefined ? '' : `iif wan meta l4proto { udp, tcp } ${toHost};`} }
    chain leaving { type nat hook postrouting priority srcnat; oif wan masquerade ${kind === 'symmetric' ? 'fully-random' : ''}; }
  }`
  if (toHost !== undefined || kind === 'bare') return nat
  const unrequested = 'iif wan ct state { new, invalid, untracked } drop;'
  return `${nat}
  table ip firewall {
    chain gateway { type filter hook input priority filter; ${unrequested} }
    chain hosts { type filter hook forward priority filter; ${unrequested} ${kind === 'tcp' ? 'meta l4proto udp drop;' : ''} }
  }`
}
