import { defineLocks, defineMap, defineTopic, type LocksWriter, type MapWriter, type TopicWriter } from '@mosaik/node'
import { CALLS, folder, FOLDER_SIZE, key, pick, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { atOnce, inTurn, reached } from '../work.ts'

export const READER_SUITES: readonly Suite[] = [{ name: 'waiting readers', n: 1_000, of: 'readers', run: waitingReaders }]

/** Counts the events of many readers. */
class Audience {
  #events = 0

  /** Starts a reader, which `signal` ends. */
  follow(signal: AbortSignal, items: AsyncIterable<unknown>): void {
    const read = async (): Promise<void> => {
      for await (const _ of items) this.#events++
    }
    read().catch((error: unknown) => {
      if (!signal.aborted) throw error
    })
  }

  hasSeen(events: number): Promise<void> {
    return reached(() => this.#events === events)
  }
}

async function waitingReaders(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica()
  const map = db.writer(defineMap<string, number>('inboxes'))
  await map.set('start', 0)
  await ofFolders(sheet, map, n)
  await ofChanges(sheet, map, n)
  await sheet.once('when.reaches: N waits', n, () => {
    const next = { ...map.version, index: db.version.index + 1 }
    return Promise.all([atOnce(n, () => map.when.reaches(next)), map.set('a', 0)])
  })
  await ofTopic(sheet, db.writer(defineTopic<number>('news')), n)
  await ofHolders(sheet, db.writer(defineLocks('locks')), n)
}

async function ofFolders(sheet: Sheet, map: MapWriter<string, number>, n: number): Promise<void> {
  const audience = new Audience()
  const stops = times(n, () => new AbortController())
  const setWatched = (i: number): unknown => map.set(key(FOLDER_SIZE * pick(i, n)), i)
  const others = times(2_000, (i) => [`other/${i}`, i] as const)
  await sheet.once('watch of one folder: opening', n, async () => {
    for (const [i, { signal }] of stops.entries()) audience.follow(signal, map.watch({ prefix: folder(FOLDER_SIZE * i), signal }))
    await audience.hasSeen(n)
  })
  await sheet.calls('watch of one folder: a set that one reader sees', 200, setWatched, { width: 1 })
  await sheet.calls('watch of one folder: the same, 64 in flight', CALLS, setWatched)
  await sheet.once('watch of one folder: extend that no reader sees, per entry', others.length, () => map.extend(others))
  await sheet.once('watch of one folder: ending, newest first', n, () => stops.toReversed().forEach((stop) => stop.abort()))
}

async function ofChanges(sheet: Sheet, map: MapWriter<string, number>, n: number): Promise<void> {
  const audience = new Audience()
  const stop = new AbortController()
  const { signal } = stop
  await sheet.once('changes: opening', n, () => times(n, () => audience.follow(signal, map.changes({ signal }))))
  await sheet.once('changes: per delivery', 10 * n, async () => {
    await inTurn(10, (i) => map.set('a', i))
    await audience.hasSeen(10 * n)
  })
  stop.abort()
  await sheet.once('listen: adding and removing', n, () => {
    for (const remove of times(n, () => map.listen(() => {}))) remove()
  })
}

async function ofTopic(sheet: Sheet, topic: TopicWriter<number>, n: number): Promise<void> {
  const audience = new Audience()
  const stop = new AbortController()
  const { signal } = stop
  await topic.append(0)
  await sheet.once('topic.read: opening', n, async () => {
    for (let i = 0; i < n; i++) audience.follow(signal, topic.read({ signal }))
    await audience.hasSeen(n)
  })
  await sheet.once('topic.read: per delivery', 5 * n, async () => {
    await inTurn(5, (i) => topic.append(i))
    await audience.hasSeen(6 * n)
  })
  stop.abort()
}

async function ofHolders(sheet: Sheet, locks: LocksWriter, n: number): Promise<void> {
  const takeOther = async (): Promise<unknown> => await (await locks.acquire('other')).release()
  await takeOther()
  // The waits reject when the node closes.
  void Promise.allSettled(times(n, (i) => locks.holders(key(i)).changed({ signal: new AbortController().signal })))
  await sheet.each('holders of one lock each: another lock is taken and released', takeOther)
}
