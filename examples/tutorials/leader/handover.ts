import { createNetwork, groupKey } from 'mosaik'

const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
await using one = await createNetwork('tutorial', { listen })
const discovery = { bootstrap: one.local.addresses }
await using two = await createNetwork('tutorial', { listen, discovery })
await using three = await createNetwork('tutorial', { listen, discovery })

const key = groupKey('a secret that the workers share')
const consensus = { preset: 'fast', minMembers: 3 } as const
const [a, b, c] = [one, two, three].map(({ groups }) => groups.join({ key, consensus }))

// Every member knows the same leader.
const leaders = await Promise.all([a, b, c].map((group) => group!.when.leaderElected()))
console.log('leaders:', new Set(leaders).size)

// Any member can request a new leader, for example before the leader's machine is restarted.
const next = leaders[0] === one.local.id ? two : one
await c!.transferLeadership(next.local.id)
await a!.when.leaderIs(next.local.id)
console.log('the one asked for leads:', a!.leader === next.local.id)
