import { Argument, Option, type ProgramCommand, type Run, wholeNumber } from '@mosaik/cli'
import type { EntryKind } from '@mosaik/collections/internal'
import { type CollectionInfo, type Database, generateSecretKey, MosaikError } from '@mosaik/node'
import { connectToNetwork, type NetworkClient } from '../connect.ts'
import { auditedOf, declare } from '../data/audit.ts'
import { chooseAmong, type CollectionQuery, findCollection, isCalled, searchCollections } from '../data/collections/find.ts'
import { hasAdapter } from '../data/collections/kinds.ts'
import { homeOf, openFound } from '../data/collections/open.ts'
import { invalidOption } from '../errors.ts'
import { type CollectionState, shortPeer, VISITOR } from '../monitor/index.ts'
import { createScreen } from '../terminal/screen.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { quoted, sanitize } from '../terminal/text.ts'
import { formatBytes, formatCount, formatLatency, plural } from '../terminal/units.ts'
import { databaseFlag, groupFlag, secretFlag } from './actions.ts'
import { BENCH, CONCURRENT_WRITES, measureStream, measureWrites } from './measure.ts'

const WHAT = ['stream', 'write'] as const

interface BenchFlags {
  readonly what: (typeof WHAT)[number]
  readonly name?: string
  readonly seconds: number
  readonly size: number
  readonly database?: string
  readonly group?: string
  readonly collectionSecret?: string
}

export const bench: ProgramCommand<BenchFlags> = {
  name: 'bench',
  description:
    'Measures this network. `stream` measures throughput to each `mosaik beacon`. `write NAME` measures writes to a collection, without changing it.',
  json: 'values',
  operands: [new Argument('<what>', 'what to measure').choices(WHAT), new Argument('[name]', 'name of the collection')],
  flags: [
    new Option('--seconds <number>', 'duration of the measurement').argParser(wholeNumber(1)).default(3),
    new Option('--size <bytes>', 'size of a stream item').argParser(wholeNumber(1)).default(1_024),
    secretFlag(),
    databaseFlag(),
    groupFlag(),
  ],
  async main(run) {
    using client = await connectToNetwork(run, 'acting')
    await (run.options.what === 'stream' ? benchStream(client, run) : benchWrite(client, run))
  },
}

async function benchStream({ network }: NetworkClient, run: Run<BenchFlags>): Promise<void> {
  const { options, output, signal, connect } = run
  const screen = createScreen(output, options)
  const beacons = [...network.discovery.catalog.value].filter((entry) => entry.hasTag('beacon') && entry.unreachableSince === undefined)
  if (beacons.length === 0) {
    screen.note('no `mosaik beacon` runs in this network; measuring between two nodes on this host')
    const other = await connect({
      dataDir: false,
      secretKey: generateSecretKey(),
      discovery: { tags: [VISITOR], bootstrap: network.local.addresses },
    })
    const sink = other.network.streams.consume(BENCH)
    void drain(sink)
  }
  const speed = await measureStream(network, options.size, options.seconds * 1_000, signal)
  const rtts = await Promise.all(beacons.map(({ peerId }) => network.discovery.measureRtt(peerId, { signal })))
  const [items, size] = [speed.items / speed.seconds, speed.bytes / speed.seconds]
  output.value({ what: 'stream', ...speed, itemsPerSecond: items, bytesPerSecond: size, rtts })
  screen.line(
    `${formatCount(items)} items of ${formatBytes(options.size)} per second, ${formatBytes(size)}/s, to ${plural(speed.consumers, 'consumer')} each`,
  )
  for (const [i, { peerId, about }] of beacons.entries())
    screen.line(`${formatLatency(rtts[i])} to ${sanitize(about?.label ?? shortPeer(peerId))} and back`)
}

async function drain(items: AsyncIterable<unknown>): Promise<void> {
  try {
    for await (const _ of items);
  } catch {
    // The network was closed, which ends the measurement.
  }
}

async function benchWrite(client: NetworkClient, run: Run<BenchFlags>): Promise<void> {
  const { options, output, signal } = run
  const overview = await client.monitor.refresh({ signal })
  const known = overview.collections.flatMap(({ name }) => name ?? [])
  const { name = '', collectionSecret: secret } = options
  if (name === '') throw invalidOption(`bench write needs the name of a collection${suggestNames(name, known)}`)
  const { database, group } = options
  const found = await searchCollections(client, overview, { name, secret, database }, signal, (candidates) =>
    measurable({ name, secret, group }, candidates),
  )
  const kind = found.kind as EntryKind
  if (kind === 'once' && found.database !== undefined)
    throw invalidOption(
      'bench write cannot measure a once collection of a database, since its write would set the value after a drop; name another of its collections',
    )
  const handle = await openFound(client, found, { secret, signal, copy: kind !== 'map' })
  const isFound = (each: CollectionInfo): boolean => each.name === (found.name ?? name) && each.version === found.definition.options.version
  if (found.database !== undefined && !(await (homeOf(client, handle) as Database).fetchList({ signal })).some(isFound))
    throw invalidOption(`bench write would create ${quoted(name)}, which nobody has written yet; name another collection of its database`)
  await declare(client, auditedOf(found, secret), 'bench write', signal)
  const speed = await measureWrites(handle, kind, client.network.discovery.endpoint.clock, options.seconds * 1_000, signal)
  output.value({ what: 'write', name, ...speed, together: CONCURRENT_WRITES })
  const screen = createScreen(output, options)
  screen.line(`one at a time: median ${formatLatency(speed.median)}, 99th percentile ${formatLatency(speed.p99)}`)
  screen.line(`${CONCURRENT_WRITES} at a time: ${formatCount(speed.perSecond)} writes per second`)
}

function measurable({ name, secret, group }: Omit<CollectionQuery, 'kind'>, candidates: readonly CollectionState[]): CollectionState {
  const known = candidates.map((each) => each.name)
  const chosen = chooseAmong(hasAdapter, { name, group }, candidates)
  const named = candidates.filter((each) => isCalled(each, name))
  const kind = (chosen ?? named.find((each) => hasAdapter(each.kind)) ?? named[0])?.kind
  if (kind === undefined)
    throw new MosaikError('ERR_NOT_FOUND', `no running node has a collection ${quoted(name)} open${suggestNames(name, known)}`)
  if (!hasAdapter(kind)) throw invalidOption(`bench write cannot measure the kind ${kind}, since it has no write that changes nothing`)
  return findCollection({ name, kind, secret, group }, candidates)
}
