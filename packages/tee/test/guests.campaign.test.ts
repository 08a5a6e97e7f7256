import { silentLogger } from '@mosaik/core'
import type { Logger } from '@mosaik/core'
import { createNetwork } from '@mosaik/node'
import { createMockTee } from '@mosaik/tee/testing'
import { afterEach, expect, it, vi } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { killAll, start } from '../../../tools/test/terminal.ts'
import { definitions, IMAGE, Items, show } from './support/definitions.ts'

// Each guest is a process that loads all sources.
vi.setConfig({ testTimeout: 120_000 * TIME_FACTOR })
afterEach(killAll)

const REFUSED = { 'no-ticket': 'it has none', 'other-program': 'wrong-measurement', 'expired-ticket': '(expired)' } as const

it('guests in other processes take part if they run the expected program, until the vendor revokes them', async () => {
  const lines: string[] = []
  const logger: Logger = {
    ...silentLogger,
    info: log,
    warn: log,
    forComponent: (name) => ({ ...logger, info: log.bind(name), warn: log.bind(name) }),
  }
  function log(this: unknown, ...words: readonly unknown[]): void {
    lines.push([this, ...words].join(' '))
  }
  const tee = createMockTee({ platform: 'snp', measurements: IMAGE })
  const vendor = Buffer.from(tee.vendor).toString('hex')
  await using owner = await createNetwork('guests', { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], logger })
  await using _attestation = await show(owner, tee, '60m')
  const { requireTicket, Prices, joining } = definitions(tee)
  const producer = owner.streams.produce(Items, { requireTicket })
  const group = owner.groups.join(joining)
  await owner.collections.writer(Prices).insert('ETH', 3200)

  const run = (shows: string) => start('packages/tee/test/support/guest.ts', owner.local.addresses[0] ?? '', shows, vendor)
  const guest = run('image')
  const strangers = Object.entries(REFUSED).map(([shows, reason]) => ({ reason, terminal: run(shows) }))
  await Promise.all([guest.first(/^in the group$/m), guest.first(/^map 3200$/m), producer.when.subscribed()])
  await producer.send(1)
  await guest.next(/^item 1$/m)
  const [channel] = producer.consumers

  for (const { reason, terminal } of strangers) {
    const peer = await terminal.first(/^peer (\S+)$/m)
    const told = (): readonly string[] => lines.filter((line) => line.includes(peer) && line.includes(reason))
    // The map also counts as a group.
    const whereRefused = (): object => ({
      stream: told().some((line) => line.startsWith('mosaik:streams')),
      group: told().some((line) => line.startsWith('mosaik:groups') && line.includes(group.id.slice(0, 10))),
      map: told().some((line) => line.startsWith('mosaik:groups') && !line.includes(group.id.slice(0, 10))),
    })
    await expect.poll(whereRefused, { timeout: 30_000 * TIME_FACTOR }).toEqual({ stream: true, group: true, map: true })
  }

  await group.members.until((members) => members.length > 1)
  await producer.send(2)
  await guest.next(/^item 2$/m)
  expect([producer.consumers, group.members.value.length]).toEqual([[channel], 2])
  tee.revoke()
  expect(await channel?.closed).toMatchObject({ name: 'NotAllowed' })
})
