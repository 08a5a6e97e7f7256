import { silentLogger } from '@mosaik/core'
import type { Logger, TicketValidator } from '@mosaik/core'
import { defineMap, defineStream, groupKey } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import type { SimWorld } from '@mosaik/node/testing'
import { attest, teeValidator } from '@mosaik/tee'
import type { Attestation, TeeValidatorOptions } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import type { MockTee } from '@mosaik/tee/testing'
import { expect, it } from 'vitest'
import { counter } from './support/definitions.ts'

// These tests run whole nodes in the simulated world as guests of one vendor. Their streams, groups and collections
// admit only one image.

const OURS = { rtmr1: 'ab'.repeat(48) }
const THEIRS = { rtmr1: 'cd'.repeat(48) }
const Secrets = defineStream<number>('secrets')

interface Play {
  readonly world: SimWorld
  readonly host: MockTee
  /** Creates another node, which knows the first node's address. */
  node(logger?: Logger): Promise<Network>
  /** Publishes an attestation ticket for the node. */
  show(node: Network, tee?: MockTee, lifetime?: `${number}m`): Promise<Attestation>
  validator(options?: Partial<TeeValidatorOptions>): TicketValidator
}

async function play(seed: number, scene: (play: Play) => Promise<void>): Promise<void> {
  await using world = simWorld({ seed })
  let first: Network | undefined
  const host = createMockTee({ now: world.clock.now(), measurements: OURS })
  const node = async (logger = silentLogger): Promise<Network> => {
    const started = await world.node('tee', { logger, discovery: { bootstrap: first?.local.addresses ?? [] } })
    first ??= started
    return started
  }
  const show: Play['show'] = ({ discovery }, tee = host, lifetime = '60m') =>
    attest(discovery, { provider: tee.provider, clock: discovery.endpoint.clock, lifetime })
  const validator: Play['validator'] = (options) =>
    teeValidator({ tdx: { measurements: OURS, roots: host.roots }, collateral: host.collateral, ...options })
  await world.run(() => scene({ world, host, node, show, validator }), { within: '300m' })
}

/** Returns a logger that records the info lines about tickets. */
function listener(lines: string[]): Logger {
  return {
    ...silentLogger,
    info: (format, ...values) => void lines.push([format, ...values].join(' ')),
    forComponent: () => listener(lines),
  }
}

it('a stream is for guests of one image; renewal interrupts nobody, a revocation does', { tags: ['slow'] }, () =>
  play(1, async ({ world, host, node, show, validator }) => {
    const lines: string[] = []
    const [owner, guest, stranger, other, late] = [await node(listener(lines)), await node(), await node(), await node(), await node()]
    await using attestation = await show(guest, host, '20m')
    await using _others = await show(other, createMockTee({ now: world.clock.now(), vendor: host.vendor, measurements: THEIRS }))
    const expired = await show(late)
    late.discovery.replaceTicket(expired.ticket.value)
    const producer = owner.streams.produce(Secrets, { requireTicket: validator({ recheck: '1m' }) })
    const consumer = guest.streams.consume(Secrets)
    for (const refused of [stranger, other]) refused.streams.consume(Secrets)
    await producer.when.subscribed()
    const [channel] = producer.consumers
    const before = attestation.ticket.value
    await world.run('60m')
    expect(attestation.ticket.value.id).not.toBe(before.id)
    await producer.send(1)
    expect(await consumer.receive()).toBe(1)
    expect(producer.consumers).toEqual([channel])
    expect(channel?.peer.peerId).toBe(guest.local.id)
    expect(lines.join('\n')).toContain('it has none')
    expect(lines.join('\n')).toContain('(wrong-measurement)')

    host.revoke()
    expect(await channel?.closed).toMatchObject({ name: 'NotAllowed' })
    expect(lines.join('\n')).toContain('(revoked)')
    await expired.close()
  }),
)

it('access ends when a ticket is not renewed', () =>
  play(2, async ({ node, show, validator }) => {
    const lines: string[] = []
    const [owner, guest] = [await node(listener(lines)), await node()]
    const attestation = await show(guest, undefined, '10m')
    const last = attestation.ticket.value
    await attestation.close()
    expect(guest.discovery.me.tickets).toEqual([])
    guest.discovery.addTicket(last)
    const producer = owner.streams.produce(Secrets, { requireTicket: validator() })
    guest.streams.consume(Secrets)
    await producer.when.subscribed()
    expect(await producer.consumers[0]?.closed).toMatchObject({ name: 'NotAllowed' })
    expect(lines.join('\n')).toContain('(expired)')
  }))

it('a group and a map admit only guests with equal measurements', { tags: ['slow'] }, () =>
  play(3, async ({ world, host, node, show, validator }) => {
    const [one, two, other] = [await node(), await node(), await node()]
    await using _one = await show(one)
    await using _two = await show(two, createMockTee({ now: world.clock.now(), vendor: host.vendor, measurements: OURS }))
    await using _other = await show(other, createMockTee({ now: world.clock.now(), vendor: host.vendor, measurements: THEIRS }))
    const requireTicket = validator()
    const Prices = defineMap<string, number>('prices', undefined, { requireTicket })
    const [writer, reader, refused] = [one.collections.writer(Prices), two.collections.reader(Prices), other.collections.reader(Prices)]
    const { version } = await writer.insert('ETH', 3200)
    await reader.when.reaches(version)
    expect(reader.get('ETH')).toBe(3200)

    const join = ({ groups }: Network) => groups.join({ key: groupKey('equal guests'), machine: counter(), requireTicket })
    const [here, there, outside] = [join(one), join(two), join(other)]
    await here.members.until((members) => members.length === 2)
    await there.execute(2)
    expect((await here.query('')).result).toBe(2)
    await world.run('5m')
    expect([refused.isOnline, refused.size]).toEqual([false, 0])
    expect([here.members.value.length, outside.members.value.length]).toEqual([2, 1])
  }),
)
