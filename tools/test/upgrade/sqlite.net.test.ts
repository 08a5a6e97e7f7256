import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { format } from 'node:util'
import * as node from '@mosaik/node'
import * as sqlite from '@mosaik/sqlite'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { COMMANDS, rules } from '../../../packages/sqlite/test/format-7/program.ts'
import { temporary } from '../../../packages/sqlite/test/support.ts'
import { TIME_FACTOR } from '../time.ts'
import { LOOPBACK } from '../transports.ts'
import { unpackPrevious } from './previous.ts'

const unpacked = mkdtempDisposableSync(join(tmpdir(), 'previous-'))
afterAll(() => unpacked.remove())
const previous = createRequire(import.meta.url)(unpackPrevious(unpacked.path))
const current = { ...node, ...sqlite }
const PLACES = [0, 1, 2]
const NEEDS_LEVEL = { work: 'INSERT INTO stamped DEFAULT VALUES' }
vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })

it('below level 3, each command leaves the rows and the digest of the previous release', () => {
  const machines = [current, previous].map((release) => release.sqliteMachine(rules))
  for (const machine of machines) machine.recover(temporary())
  onTestFinished(() => machines.forEach((machine) => machine.close()))
  for (const command of COMMANDS) {
    const [ours, theirs] = machines.map((machine) => [
      Error.isError(machine.apply(command, { isBelowLevel: true })),
      machine.query(null),
      machine.digest(),
    ])
    expect(ours, command.work).toEqual(theirs)
  }
})

it('a SQLite group is upgraded, rolled back, upgraded again and raised, under the load of a client of the previous release', async () => {
  const directory = temporary()
  const members = []
  const problems = []
  async function start(release, place?) {
    const isClient = place === undefined
    const network = await release.createNetwork('mixed', {
      listen: [LOOPBACK.tls],
      zeroConfig: 'off',
      bootstrap: members.filter((_, i) => i !== place).flatMap(({ addresses }) => addresses),
      logger: { debug() {}, info() {}, warn() {}, error: (...words) => problems.push(format(...words)) },
      ...(!isClient && { dataDir: join(directory, String(place)) }),
      ...(!isClient && release === previous && { groups: { compatibleWith: '0.9' } }),
    })
    onTestFinished(() => network.close())
    const options = { key: release.groupKey('mixed'), machine: release.sqliteMachine(rules), replicas: 3 }
    const group = network.groups.join(isClient ? { ...options, copy: false } : options)
    return { network, group, addresses: network.local.addresses, events: Array.fromAsync(group.events()) }
  }
  async function stop({ network, events }) {
    await network.close()
    problems.push(...(await events).filter(({ type }) => ['diverged', 'superseded', 'failed'].includes(type)))
  }
  const ready = () => Promise.all(members.map(({ network }) => network.ready()))

  for (const place of PLACES) members[place] = await start(place === 2 ? previous : current, place)
  await ready()
  await members[0].group.upgrade() // the older member keeps the new group below the level
  const client = (await start(previous)).group
  const acknowledged = []
  const ending = new AbortController()
  async function write() {
    for (let n = 0; !ending.signal.aborted; n++) {
      await client.execute({ work: `INSERT INTO t VALUES ('load', ${n})` })
      acknowledged.push(n)
      await delay(10)
    }
  }
  const load = write()
  let step = 0
  async function works() {
    const share = COMMANDS.filter((_, i) => i % 7 === step % 7)
    step++
    await Promise.allSettled(share.map((command) => client.execute(command)))
    const from = acknowledged.length
    await Promise.race([load, vi.waitUntil(() => acknowledged.length > from + 5, 15_000 * TIME_FACTOR)])
    await members[0].group.backup({ to: join(temporary(), 'backup.db') }) // members compare their digests at its checkpoint
  }

  await works()
  for (const [release, places] of [
    [current, [2]],
    [previous, PLACES],
    [current, PLACES],
  ]) {
    for (const place of places) {
      await stop(members[place])
      members[place] = await start(release, place)
      await ready()
      await works()
      await expect(client.execute(NEEDS_LEVEL)).rejects.toThrow('is refused')
    }
  }
  await members[0].group.upgrade()
  await client.execute(NEEDS_LEVEL)
  await works()
  await (await start(previous)).group.execute(NEEDS_LEVEL)
  ending.abort()
  await load

  const { result } = await client.query(null)
  for (const { group } of members) expect([(await group.query(null)).result, group.level]).toEqual([result, 7])
  expect(result.t.filter((row) => row.includes(',load,')).map((row) => Number(row.split(',')[2]))).toEqual(acknowledged)
  await Promise.all(members.map(stop))
  expect(problems).toEqual([])
})
