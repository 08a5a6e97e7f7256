import { deepEqual } from 'node:assert/strict'
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { expect, it, vi } from 'vitest'
import { createNetwork, defineMap } from '../../../packages/node/src/index.ts'
import { sized, TIME_FACTOR } from '../time.ts'
import { LOOPBACK } from '../transports.ts'
import { root } from '../workspace.ts'
import type { Feature, MemberArguments, Report } from './member.ts'
import { unpackPrevious } from './previous.ts'

const DELIVERED: readonly Feature[] = ['queue', 'topic', 'standalone queue', 'standalone topic']
const FEATURES: readonly Feature[] = [...DELIVERED, 'stream', 'function', 'map', 'lock', 'sql']
const PLACES = [0, 1, 2]

interface Member {
  readonly name: string
  readonly child: ChildProcess
  readonly closed: Promise<unknown[]>
  readonly reports: Report[]
  stderr: string
}

/** Three places with a directory each, and the processes that have run in them. */
class Service implements AsyncDisposable {
  readonly all: Member[] = []
  readonly running = new Map<number, Member>()
  readonly #directory = mkdtempSync(join(tmpdir(), 'upgrade-'))
  readonly #libraries = { previous: unpackPrevious(this.#directory), current: join(root, 'packages/node/src/index.ts') }

  get addresses(): string[] {
    const reports = [...this.running.values()].flatMap((member) => member.reports)
    return reports.flatMap((report) => (report.type === 'listening' ? report.addresses : []))
  }

  async start(place: number, release: 'previous' | 'current', onlyReads = false): Promise<void> {
    const name = `${release} ${this.all.length}`
    const argument: MemberArguments = {
      library: pathToFileURL(this.#libraries[release]).href,
      sqlite: pathToFileURL(release === 'previous' ? this.#libraries.previous : join(root, 'packages/sqlite/src/index.ts')).href,
      name,
      options: {
        listen: [place === 1 ? LOOPBACK.quic : LOOPBACK.tls],
        bootstrap: this.addresses,
        dataDir: join(this.#directory, String(place)),
        ...(release === 'current' && { replicas: PLACES.length, zone: `zone ${place}` }),
      },
      lockFile: join(this.#directory, 'lock'),
      onlyReads,
    }
    const execArgv = ['--conditions=@mosaik/source']
    const child = fork(join(import.meta.dirname, 'member.ts'), [JSON.stringify(argument)], { execArgv, silent: true })
    const member: Member = { name, child, closed: once(child, 'close'), reports: [], stderr: '' }
    child.on('message', (report: Report) => member.reports.push(report))
    child.stderr?.on('data', (text) => (member.stderr += text))
    this.all.push(member)
    this.running.set(place, member)
    await this.until(() => (member.reports.length > 0 ? [] : [`the addresses of ${name}`]))
  }

  async stop(place: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const member = this.running.get(place) as Member
    this.running.delete(place)
    member.child.kill(signal)
    deepEqual(await member.closed, signal === 'SIGTERM' ? [0, null] : [null, signal], `${member.name} failed: ${member.stderr}`)
  }

  /** Returns the levels of the database, the standalone queue and topic, and SQLite. With `upgrade`, a member first raises them. */
  async levels(request: 'levels' | 'upgrade'): Promise<readonly number[] | undefined> {
    const { child, reports, name } = this.running.get(0) as Member
    const from = reports.length
    const found = () => reports.slice(from).find((report) => report.type === 'levels')
    child.send(request)
    await this.until(() => (found() === undefined ? [`the levels of ${name}`] : []))
    return found()?.levels
  }

  async killAll(): Promise<void> {
    await Promise.all(PLACES.map((place) => this.stop(place, 'SIGKILL')))
    rmSync(join(this.#directory, 'lock'), { force: true })
  }

  /** Waits until nothing is missing. Fails at once if a process ends. */
  async until(missing: () => readonly string[]): Promise<void> {
    const deadline = performance.now() + 15_000 * TIME_FACTOR
    while (missing().length > 0) {
      if (performance.now() > deadline || this.running.values().some(({ child }) => child.exitCode !== null))
        throw new Error([`missing: ${missing().join(', ')}`, ...this.all.map(({ name, stderr }) => `${name}: ${stderr}`)].join('\n'))
      await delay(50)
    }
  }

  /** Waits until each process has used every feature again, and has received items, calls and jobs from both others. */
  async works(): Promise<void> {
    const members = [...this.running.values()]
    const before = members.map(({ reports }) => reports.length)
    await this.until(() =>
      members.flatMap(({ name, reports }, i) => {
        const recent = [{ reports: reports.slice(before[i]) }]
        const unused = FEATURES.filter((feature) => ids(recent, 'acknowledged', feature).length < 3)
        const others = members.filter((other) => other.name !== name)
        const unheard = (['stream', 'function', 'queue'] as const).flatMap((feature) =>
          others
            .filter((other) => madeBy(other, ids(recent, 'received', feature)).length === 0)
            .map((other) => `${feature} from ${other.name}`),
        )
        return [...unused, ...unheard].map((what) => `${what} on ${name}`)
      }),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.all) child.kill('SIGKILL')
    await Promise.all(this.all.map(({ closed }) => closed))
    rmSync(this.#directory, { recursive: true })
  }
}

function ids(members: readonly Pick<Member, 'reports'>[], type: 'acknowledged' | 'received', feature: Feature): string[] {
  return members
    .flatMap(({ reports }) => reports)
    .flatMap((report) => (report.type === type && report.feature === feature ? [report.id] : []))
}

function madeBy({ name }: Member, all: readonly string[]): string[] {
  return all.filter((id) => id.startsWith(`${name}:`))
}

/** Returns the acknowledged ids of a feature that `found` lacks. By default, those that no process has received. */
function lost({ all }: Service, feature: Feature, found = ids(all, 'received', feature)): string[] {
  return [...new Set(ids(all, 'acknowledged', feature)).difference(new Set(found))].map((id) => `${feature} ${id}`)
}

/** Awaits the deliveries, and crashes all processes, so that `release` finds the data only on the disks. `crashes` includes this one. */
async function expectNoLoss(service: Service, release: 'previous' | 'current', crashes: number): Promise<void> {
  const undelivered = (): string[] => DELIVERED.flatMap((feature) => lost(service, feature))
  const pending = new Set(undelivered())
  await service.until(() => undelivered().filter((id) => pending.has(id)))
  await service.killAll()
  for (const place of PLACES) await service.start(place, release, true)
  const stored = () => [...service.running.values()].flatMap(({ reports }) => reports).filter((report) => report.type === 'stored')
  await service.until(() => (stored().length < PLACES.length ? ['the stored data'] : []))
  const locked = ids(service.all, 'acknowledged', 'lock').length
  for (const { map, topic, standalone, rows, counter } of stored()) {
    expect([...lost(service, 'map', map), ...lost(service, 'topic', topic)]).toEqual([])
    expect([...lost(service, 'standalone topic', standalone), ...lost(service, 'sql', rows)]).toEqual([])
    for (const list of [topic, standalone, rows]) expect(list).toEqual([...new Set(list)])
    // Each killed process may have counted once without reporting it.
    expect(counter).toBeGreaterThanOrEqual(locked)
    expect(counter).toBeLessThanOrEqual(locked + crashes * PLACES.length)
  }
}

vi.setConfig({ testTimeout: 90_000 * TIME_FACTOR })

it('a service with a database, standalone collections and SQLite is upgraded with zones, rolled back and upgraded again under load, over TLS and QUIC', async () => {
  await using service = new Service()
  const { all, running } = service
  for (const place of PLACES) await service.start(place, 'previous')
  await service.works()
  await using client = await createNetwork('upgrade', { client: true, listen: [], bootstrap: service.addresses, logger: false })
  const copy = client.database('service').writer(defineMap<string, number>('map'))
  await client.ready()
  for (const [round, release] of (['current', 'previous', 'current'] as const).entries()) {
    // After the upgrade, CI takes one member back and forward again. The campaign takes all three.
    for (const place of round === 0 ? PLACES : sized([0], PLACES)) {
      const stopped = running.get(place) as Member
      await service.stop(place, 'SIGTERM')
      const last = ids([stopped], 'acknowledged', 'stream').at(-1) as string
      await service.until(() =>
        running.values().every((other) => ids([other], 'received', 'stream').includes(last)) ? [] : [`item ${last}`],
      )
      await service.start(place, release)
      await service.works()
    }
    await copy.insert('client', round)
    expect([client.isReady, copy.get('client'), copy.get('previous 0:0')]).toEqual([true, round, 0])
  }
  await client.close()
  expect(await service.levels('levels')).toEqual([2, 2, 2, 6])
  await expectNoLoss(service, 'previous', 1)

  // CI raises the level in packages/raft/test/releases/level-7.test.ts, and in open-sql.net.test.ts.
  if (sized(false, true)) {
    await service.killAll()
    for (const place of PLACES) await service.start(place, 'current')
    await service.works()
    expect(await service.levels('upgrade')).toEqual([7, 7, 7, 7])
    await service.works()
    await expectNoLoss(service, 'current', 2)
  }
  const calls = ids(all, 'received', 'function')
  expect(calls).toEqual([...new Set(calls)])
  for (const consumer of all) {
    for (const producer of all) {
      const numbers = madeBy(producer, ids([consumer], 'received', 'stream')).map((id) => Number(id.split(':')[1]))
      expect(numbers, `items from ${producer.name} on ${consumer.name}`).toEqual(numbers.map((_, i) => (numbers[0] as number) + i))
    }
  }
  expect(all[PLACES.length]?.stderr).toContain('has quorum 1 and this node has 2')
  for (const { name, stderr } of all) expect(stderr, name).not.toContain(':error')
})
