import type { PeerId } from '@mosaik/core'
import { simWorld, type SimWorld } from '@mosaik/core/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { BackgroundQueue } from '../../src/driver/node/background-queue.ts'
import { type ChunkedState, chunkState } from '../../src/driver/state/chunked-state.ts'
import { type FetchProgress, SnapshotFetcher } from '../../src/driver/state/fetcher.ts'
import { SnapshotInstaller } from '../../src/driver/state/installer.ts'
import { SnapshotSender } from '../../src/driver/state/sender.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import type { SyncSettings } from '../../src/options.ts'
import type { SnapshotItem, SnapshotSource } from '../../src/types.ts'
import { decodeSnapshotFrame, type SnapshotFrame } from '../../src/wire/snapshot-frames.ts'
import { stubContext } from '../driver/context.ts'

const CHUNKS = 60
const MAX_ITEMS = 4
const SYNC: SyncSettings = { fetchBatchSize: MAX_ITEMS, snapshotTtl: 3_000, snapshotRequestTimeout: 4_000, fetchTimeout: 500 }
const LEADER = 'the leader' as PeerId
const ONE = 'one' as PeerId
const OTHER = 'other' as PeerId
const INDEX = 7

let world: SimWorld
let background: BackgroundQueue
let state: ChunkedState
let pulled = 0

function items(from?: Uint8Array): SnapshotItem[] {
  const all = Array.from({ length: CHUNKS * MAX_ITEMS }, (_, i): SnapshotItem => [Buffer.of(i >> 8, i & 255), Buffer.alloc(20, i)])
  return all.filter(([key]) => from === undefined || Buffer.compare(key, from) >= 0)
}

function* counted(from?: Uint8Array): Generator<SnapshotItem, void, undefined> {
  for (const item of items(from)) {
    pulled++
    yield item
  }
}

const sections: readonly SnapshotSource[] = [{ count: CHUNKS * MAX_ITEMS, items: counted }]

beforeEach(async () => {
  world = simWorld({ seed: 'exchange' })
  background = new BackgroundQueue(world.clock)
  const { signal } = new AbortController()
  const holding = chunkState(sections, MAX_ITEMS, { background, signal })
  await world.run(10)
  state = await holding
})

afterEach(() => world.close())

describe('a fetch', () => {
  type Ask = Extract<SnapshotFrame, { type: 'ask' }>
  interface Asked {
    readonly peer: PeerId
    readonly part: number
  }
  const asked: Asked[] = []
  const added: SnapshotItem[] = []
  const events: string[] = []
  let peers: PeerId[]
  let refused = 0
  let needsSource: boolean
  let latest: SnapshotFetcher
  /** Returns a peer's response to a request and its delay, or undefined for no response. */
  let answer: (peer: PeerId, part: number) => { readonly after: number; readonly frame: Partial<SnapshotFrame> } | undefined

  beforeEach(() => {
    for (const list of [asked, added, events]) list.length = 0
    ;[peers, refused, needsSource] = [[LEADER, ONE, OTHER], 0, false]
    answer = (_peer, part) => ({ after: 5, frame: good(part) })
  })

  const good = (part: number): Partial<SnapshotFrame> => ({ type: 'part', bytes: part === 0 ? state.hashes : state.chunk(part - 1)! })
  const gone: Partial<SnapshotFrame> = { type: 'gone' }

  function emptyProgress(): FetchProgress {
    const receiver = { add: (_section: number, more: readonly SnapshotItem[]) => void added.push(...more), commit: () => [] }
    return new SnapshotInstaller(receiver, MAX_ITEMS, false, state.root)
  }

  function begin(progress: FetchProgress = emptyProgress(), clock = world.clock): FetchProgress {
    const sendFrame = (peer: PeerId, bytes: Uint8Array): boolean => {
      const { part, index } = decodeSnapshotFrame(bytes) as Ask
      asked.push({ peer, part })
      const said = answer(peer, part)
      if (said !== undefined) world.clock.after(said.after, () => latest.answer(peer, { ...said.frame, index, part } as never))
      return true
    }
    const incarnation = { sendFrame, membership: { lastPieceAt: () => undefined } }
    const context = stubContext({ clock, background, settings: { sync: SYNC } }, { incarnation })
    context.view.leaderChanged(LEADER)
    latest = new SnapshotFetcher(context, {
      peers: () => peers,
      needsSource,
      meta: { index: INDEX, root: state.root } as SnapshotMeta,
      progress,
      onVerified: () => {},
      onRefused: () => refused++,
      onDone: () => events.push('done'),
      onGivenUp: () => events.push('given up'),
      onError: (error) => events.push(String(error)),
    })
    return progress
  }

  it('requests each part once, from all members but the leader, and never far ahead', async () => {
    let ahead = 0
    const progress = begin()
    answer = (_peer, part) => {
      ahead = Math.max(ahead, part - progress.count)
      return { after: part % 7, frame: good(part) }
    }
    await world.run(1_000)
    expect(events).toEqual(['done'])
    expect(added.map(([key]) => Buffer.from(key).toString('hex'))).toEqual(items().map(([key]) => Buffer.from(key).toString('hex')))
    expect(asked.map(({ part }) => part).sort((a, b) => a - b)).toEqual(Array.from({ length: CHUNKS + 1 }, (_, i) => i))
    expect(new Set(asked.map(({ peer }) => peer))).toEqual(new Set([ONE, OTHER]))
    expect(ahead).toBeLessThanOrEqual(16)
    expect(progress.commit().root).toBe(state.root)
  })

  it('asks the leader while nobody else can answer, and the others again later', async () => {
    answer = (peer, part) => (peer === LEADER || world.now > 600 ? { after: 200, frame: good(part) } : { after: 1, frame: gone })
    begin()
    await world.run(3_000)
    expect(events).toEqual(['done'])
    expect(asked.filter(({ peer }) => peer === LEADER).length).toBeGreaterThan(0)
    expect(asked.at(-1)?.peer).not.toBe(LEADER)
  })

  it('backs off exponentially from a source that does not respond', async () => {
    answer = (peer, part) => (peer === ONE ? undefined : { after: 300, frame: good(part) })
    begin()
    await world.run(10_000)
    expect(events).toEqual(['done'])
    expect(asked.filter(({ peer }) => peer === ONE).length).toBeLessThan(20)
  })

  it.each([true, false])('gives up soon after the last source is gone if needsSource is true: %s', async (soon) => {
    needsSource = soon
    answer = () => ((peers = []), undefined)
    begin()
    await world.run(SYNC.fetchTimeout + 500)
    expect(events).toEqual(soon ? ['given up'] : [])
  })

  it('takes an answer that comes late', async () => {
    peers = [ONE]
    answer = (_peer, part) => ({ after: part === 0 ? 5 : 700, frame: good(part) })
    begin()
    await world.run(30_000)
    expect(events).toEqual(['done'])
  })

  it('shrinks its window on a slow link', async () => {
    let free = 0
    answer = (_peer, part) => {
      free = Math.max(free, world.now) + 150
      return { after: free - world.now, frame: good(part) }
    }
    begin()
    await world.run(60_000)
    expect(events).toEqual(['done'])
    expect(asked.length).toBeLessThan(1.6 * CHUNKS)
  })

  it('refuses a chunk or a list of hashes that fails verification', async () => {
    const forged = (part: number): Partial<SnapshotFrame> => ({ type: 'part', bytes: Buffer.alloc(part === 0 ? 64 : 100, 1) })
    answer = (peer, part) => ({ after: 2, frame: peer === ONE ? forged(part) : good(part) })
    begin()
    await world.run(5_000)
    expect(events).toEqual(['done'])
    expect(refused).toBeGreaterThan(0)
    expect(added).toHaveLength(CHUNKS * MAX_ITEMS)
  })

  it('gives up at once when nobody has it, and after a while when nobody answers', async () => {
    answer = () => ({ after: 1, frame: gone })
    begin()
    await world.run(100)
    expect(events).toEqual(['given up'])
    answer = () => undefined
    begin()
    await world.run(SYNC.snapshotRequestTimeout - 1)
    expect(events).toHaveLength(1)
    await world.run(1)
    expect(events).toEqual(['given up', 'given up'])
    peers = []
    begin()
    await world.run(SYNC.snapshotRequestTimeout)
    expect(events).toHaveLength(3)
  })

  it('resumes from the progress of an earlier fetch', async () => {
    answer = (_peer, part) => (part < 30 ? { after: 5, frame: good(part) } : undefined)
    const progress = begin()
    await world.run(SYNC.snapshotRequestTimeout + 1_000)
    expect(events).toEqual(['given up'])
    expect(progress.count).toBe(29)
    answer = (_peer, part) => ({ after: 5, frame: good(part) })
    asked.length = 0
    begin(progress)
    await world.run(1_000)
    expect(events).toEqual(['given up', 'done'])
    expect(Math.min(...asked.map(({ part }) => part))).toBe(30)
    expect(added).toHaveLength(CHUNKS * MAX_ITEMS)
  })

  it('spreads a slow chunk over iterations, and a later fetch finishes it', async () => {
    const all = Array.from({ length: 2_000 }, (_, i): SnapshotItem => [Buffer.of(i >> 8, i & 255), Buffer.of(i & 255)])
    const source = { count: all.length, items: (from = new Uint8Array()) => all.filter(([key]) => Buffer.compare(key, from) >= 0) }
    state = await world.run(chunkState([source], all.length, { background, signal: new AbortController().signal }))
    // Each item seems to take 20 µs, so the only chunk takes 40 ms.
    const slow = { ...world.clock, monotonic: () => world.clock.monotonic() + added.length / 50 }
    const add = (_section: number, more: readonly SnapshotItem[]): void => {
      if (added.length === 0) latest.stop()
      added.push(...more)
    }
    const progress = begin(new SnapshotInstaller({ add, commit: () => [] }, all.length, false, state.root), slow)
    await world.run(1_000)
    expect([state.count, added.length, events]).toEqual([1, 512, []])
    asked.length = 0
    begin(progress, slow)
    await world.run(1_000)
    expect([asked, events]).toEqual([[], ['done']])
    expect(added.map(([key]) => Buffer.from(key))).toEqual(all.map(([key]) => key))
  })

  it('sends no requests and calls no callbacks once it is stopped', async () => {
    begin()
    await world.run(10)
    latest.stop()
    const count = asked.length
    await world.run(60_000)
    expect([events, asked.length]).toEqual([[], count])
  })
})

describe('a snapshot sender', () => {
  const sent: SnapshotFrame[] = []
  let server: SnapshotSender

  beforeEach(() => {
    sent.length = 0
    const incarnation = { sendFrame: (_peer: PeerId, bytes: Uint8Array) => sent.push(decodeSnapshotFrame(bytes)) > 0 }
    const context = stubContext({ clock: world.clock, background, settings: { sync: SYNC } }, { incarnation })
    server = new SnapshotSender(context, { taken: 0, installed: 0, chunksServed: 0, bytesServed: 0, bytesFetched: 0, partsRefused: 0 })
  })

  async function ask(index: number, part: number): Promise<string> {
    sent.length = 0
    server.ask(ONE, index, part)
    await world.run(1)
    return sent.map(({ type }) => type).join()
  }

  it('keeps serving the newest snapshot, and an older one until its TTL expires', async () => {
    expect(await ask(1, 0)).toBe('gone')
    server.offer(1, state)
    await world.run(SYNC.snapshotTtl * 3)
    expect([await ask(1, 0), await ask(1, CHUNKS), await ask(1, CHUNKS + 1)]).toEqual(['part', 'part', 'gone'])
    server.offer(2, state)
    for (let i = 0; i < 4; i++) {
      await world.run(SYNC.snapshotTtl - 100)
      expect(await ask(1, 3)).toBe('part')
    }
    await world.run(SYNC.snapshotTtl)
    expect([await ask(1, 3), await ask(2, 3)]).toEqual(['gone', 'part'])
    expect(await ask(2, 1)).toBe('part')
    // Of four older snapshots, the least recently requested one is dropped.
    for (const newer of [3, 4, 5, 6]) server.offer(newer, state)
    expect([await ask(2, 1), await ask(3, 1), await ask(4, 1), await ask(6, 1)]).toEqual(['part', 'gone', 'part', 'part'])
    server.close()
    expect(await ask(5, 1)).toBe('gone')
  })

  it('encodes a chunk once for several requests, and one chunk per iteration', async () => {
    server.offer(1, state)
    pulled = 0
    for (const peer of [ONE, OTHER, LEADER]) for (let part = 1; part <= 8; part++) server.ask(peer, 1, part)
    await world.run(1)
    expect(sent).toHaveLength(24)
    expect(pulled).toBeLessThanOrEqual(8 * (MAX_ITEMS + 1))
  })

  it('refuses only the peer that has too many requests queued', async () => {
    server.offer(1, state)
    for (let i = 0; i < 400; i++) server.ask(ONE, 1, 1)
    expect(sent.map(({ type }) => type)).toEqual(Array.from({ length: 400 - 32 - 1 }, () => 'gone'))
    server.ask(OTHER, 1, 2)
    await world.run(1)
    expect(sent).toHaveLength(401)
    expect(sent.at(-1)).toMatchObject({ type: 'part', part: 2 })
  })
})

it('the background queue runs one step per iteration, in first-come order', async () => {
  const done: string[] = []
  const work = async (name: string): Promise<void> => {
    for (let i = 0; i < 3; i++) {
      await background.next()
      done.push(`${name}${i} ${world.trace.events}`)
    }
  }
  void work('a')
  void work('b')
  await world.run(1)
  expect(done.map((each) => each.split(' ')[0])).toEqual(['a0', 'b0', 'a1', 'b1', 'a2', 'b2'])
  expect(new Set(done.map((each) => each.split(' ')[1])).size).toBe(6)
})
