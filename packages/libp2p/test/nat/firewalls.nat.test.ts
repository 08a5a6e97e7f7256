import { test } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from './in-lab.ts'
import { makeLab, type Lab } from './lab.ts'
import { isRelayed, meet, startPeer, ROUTES } from './peers.ts'

const network = (site: number): string => `2001:db8:${site}::`

/** Adds IPv6 to the relay and two homes, without NAT and with firewalls that admit only replies. */
function addIp6(lab: Lab): void {
  const forwarding = 'sysctl -qw net.ipv6.conf.all.forwarding=1'
  const links = [1, 2, 3].map((site) => `ip addr add fe80::1/64 dev to${site} nodad`)
  const routes = [2, 3].map((site) => `ip -6 route add ${network(site)}/64 via fe80::2 dev to${site}`)
  lab.run('router', [forwarding, ...links, `ip -6 route add ${network(1)}/64 dev to1`, ...routes].join('\n'))
  const up = 'ip -6 route add default via fe80::1 dev wan'
  lab.run('relay', `ip addr add ${network(1)}1/128 dev wan nodad\n${up}`)
  for (const [site, home] of [
    [2, 'home1'],
    [3, 'home2'],
  ] as const) {
    lab.run(
      `${home}-gw`,
      `${forwarding}; ip addr add fe80::2/64 dev wan nodad; ${up}; ip addr add ${network(site)}1/64 dev lan nodad
      nft 'table ip6 firewall { chain hosts { type filter hook forward priority filter; iif wan ct state new drop; }; }'`,
    )
    lab.run(home, `ip addr add ${network(site)}2/64 dev eth0 nodad; ip -6 route add default via ${network(site)}1`)
  }
}

describeInLab('two nodes behind firewalls of IPv6', () => {
  test('talk directly, also when one of them knows the relay by IPv4', { timeout: 60_000 * TIME_FACTOR }, async () => {
    await using lab = await makeLab({ relay: 'public', home1: 'home', home2: 'home' })
    addIp6(lab)
    const listen = ['/ip6/::/udp/4001/quic-v1', '/ip4/0.0.0.0/udp/4001/quic-v1']
    const relay = await startPeer(lab, 'relay', { listen, relay: { serve: true } })
    const servers = (start: string): string[] => relay.addresses.filter((address) => address.startsWith(start))
    const [a, b] = await Promise.all([
      startPeer(lab, 'home1', { listen, relay: { servers: servers('/ip6/2001') } }),
      startPeer(lab, 'home2', { listen, relay: { servers: servers('/ip4/203') } }),
    ])
    // Without this connection, the dial of the other node's circuit would reach the relay by IPv4.
    await a.until('a slot at the relay', ({ addresses }) => addresses.some(isRelayed))
    await meet(a, b)
    await a.until('a way through both firewalls', ({ lines }) => lines.some(ROUTES.punched(b.id)))
    await a.until('IPv6', ({ lines }) => lines.some((line) => line.startsWith(`connected to ${b.id} at /ip6/${network(3)}2/udp/`)))
  })
})
