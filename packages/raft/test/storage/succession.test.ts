import { MosaikError } from '@mosaik/core'
import { simDisk, type DiskFault, type SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import type { EndedLog, LogStore } from '../../src/storage/types.ts'
import { asText, assertSame, PlainLog } from '../../src/testing/log-store/plain-log.ts'
import { isTyped } from './history.ts'

const at = { term: 5, index: 900 }
const begins = { at, chunks: [new Uint8Array([6]), new Uint8Array([7, 8])] }
const next = { hardState: new Uint8Array([9]), name: 'next' }
const open = async (disk: SimDisk): Promise<LogStore> => {
  const store = fileLog('/log', { disk: disk.mount(), segmentBytes: 4096 })
  await store.open({ owner: 'me', group: 'ours' })
  return store
}

/** Creates a store with several segments, a snapshot, and three ended lineages. */
async function filled(seed: string): Promise<{ disk: SimDisk; old: PlainLog }> {
  const disk = simDisk({ seed })
  const store = await open(disk)
  for (const name of ['a', 'b', 'c']) {
    await store.append([{ index: store.last.index + 1, term: 1, bytes: new Uint8Array(50) }])
    await store.succeed?.({ at: { term: 1, index: 10 }, chunks: [] }, { hardState: new Uint8Array(), name })
  }
  const old = new PlainLog()
  old.write({ reset: { term: 1, index: 10 }, hardState: new Uint8Array([1]) })
  await store.setHardState(new Uint8Array([1]))
  for (let i = 0; i < 20; i++) {
    const entries = old.next(1, 2, 400)
    old.write({ entries })
    await store.append(entries)
  }
  await store.saveSnapshot({ at: { term: 2, index: 15 }, chunks: [new Uint8Array(1), new Uint8Array(700).fill(3)] })
  await store.close()
  return { disk, old }
}

async function snapshotOf(store: LogStore): Promise<string[]> {
  const chunks = []
  for await (const chunk of store.readSnapshot()) chunks.push(asText(chunk) as string)
  return chunks
}

/**
 * Asserts that a store holds either the old lineage intact, or the next one with the old one archived. Returns true in
 * the second case.
 */
async function assertEither(store: LogStore, old: PlainLog): Promise<boolean> {
  const ended = (await store.ended?.()) ?? []
  const names = ended.map(({ name }) => name)
  if (store.last.index !== at.index) {
    expect(names).toEqual(['a', 'b', 'c'])
    await assertSame(store, old)
    expect([store.snapshot?.at.index, (await snapshotOf(store)).length]).toEqual([15, 2])
    return false
  }
  expect(names).toEqual(['a', 'b', 'c', 'next'])
  const begun = new PlainLog()
  begun.write({ reset: at, hardState: next.hardState })
  await assertSame(store, begun)
  expect([store.snapshot?.at.index, await snapshotOf(store)]).toEqual([at.index, ['06', '0708']])
  await assertEndedAs(ended.at(-1) as EndedLog, old)
  return true
}

async function assertEndedAs({ first, last, entries }: EndedLog, old: PlainLog): Promise<void> {
  const found = await entries(first, last.index)
  expect(found.map(({ index, term, bytes }) => [index, term, asText(bytes)])).toEqual(
    old.entries.map(({ index, term, bytes }) => [index, term, asText(bytes)]),
  )
}

const faults: readonly (readonly [string, (call: number) => DiskFault])[] = [
  ['power cut', (call) => ({ call, cut: true })],
  ['EIO', (call) => ({ call, error: 'EIO' })],
  ['ENOSPC', (call) => ({ call, error: 'ENOSPC' })],
]

it.each(faults)(
  '%s at every call of the disk: the old lineage stays intact, either current or archived',
  { tags: ['slow'] },
  async (name, fault) => {
    const { disk: template, old } = await filled(name)
    const seen = new Set<boolean>()
    let isOver = false
    for (let call = 1; !isOver; call++) {
      const disk = template.copy(`${name} ${call}`)
      const store = await open(disk)
      disk.plan(fault(call))
      const before = disk.calls
      const result = await store.succeed?.(begins, next).catch((error: unknown) => error)
      isOver = disk.calls - before < call
      disk.plan(undefined)
      if (result instanceof Error) expect(isTyped(result), `call ${call}: ${String(result)}`).toBe(true)
      if (call % 2 === 0) disk.cutPower()
      else disk.killAll()

      const again = await open(disk)
      const isNext = await assertEither(again, old)
      if (!MosaikError.is(result)) expect(isNext, `call ${call}: it had resolved`).toBe(true)
      seen.add(isNext)
      const annexes = disk.paths().flatMap((path) => /^\/log\/(?:ended\/\d+-)?(.*)\.annex/.exec(path)?.[1] ?? [])
      const latest = isNext ? ['next/snapshot-0000000004', 'snapshot-0000000005'] : ['snapshot-0000000004']
      expect(annexes).toEqual(['b/snapshot-0000000001', 'c/snapshot-0000000002', ...latest])
      // In both cases, the store accepts writes and can end its lineage.
      await again.append([{ index: again.last.index + 1, term: 9, bytes: new Uint8Array(3) }])
      await again.succeed?.({ at: { term: 9, index: 2000 }, chunks: [] }, { ...next, name: 'last' })
      expect((await again.ended?.())?.map((ended) => ended.name)).toEqual(['a', 'b', 'c', ...(isNext ? ['next'] : []), 'last'])
      await again.close()
    }
    expect(seen).toEqual(new Set([false, true]))
  },
)

it('a succession whose sync has failed loses nothing if the power fails while the store is opened again', async () => {
  const { disk: template, old } = await filled('cached')
  const mounted = template.mount()
  const failSync: typeof mounted.open = async (path, mode) => {
    const file = await mounted.open(path, mode)
    if (mode === 'create' && path.endsWith('.seg')) template.plan({ call: 2, error: 'EIO' })
    return file
  }
  const failing = fileLog('/log', { disk: { ...mounted, open: failSync } })
  await failing.open()
  await expect(failing.succeed?.(begins, next)).rejects.toThrow('EIO')
  for (let call = 1; call < 30; call++) {
    const disk = template.copy(call)
    disk.plan({ call, cut: true })
    await open(disk).catch(() => {})
    disk.plan(undefined)
    disk.cutPower()
    await assertEither(await open(disk), old)
  }
})

it('a crash while an interrupted succession is finished loses nothing either', { tags: ['slow'] }, async () => {
  const { disk: template, old } = await filled('twice')
  for (let seed = 0; seed < 60; seed++) {
    const disk = template.copy(`twice ${seed}`)
    const store = await open(disk)
    disk.plan({ call: 8 + (seed % 12), cut: true })
    await store.succeed?.(begins, next).catch(() => {})
    for (let call = 1; call < 12; call++) {
      disk.plan({ call, cut: true })
      await open(disk).then(
        (opened) => opened.close(),
        () => {},
      )
    }
    disk.plan(undefined)
    disk.cutPower()
    const again = await open(disk)
    await assertEither(again, old)
    await again.close()
  }
})

it('an ended lineage is a store of its own', async () => {
  const { disk, old } = await filled('own')
  const store = await open(disk)
  const { directory } = (await store.succeed?.({ at, chunks: [] }, next)) ?? {}
  const ended = fileLog(directory as string, { disk: disk.mount() })
  await ended.open({ owner: 'me', group: 'ours' })
  await assertSame(ended, old)
  expect(await snapshotOf(ended)).toHaveLength(2)
  await Promise.all([ended.close(), store.close()])
})

it('keeps the last three ended lineages, and up to sixteen that are not handed over yet', async () => {
  const disk = simDisk({ seed: 'kept' })
  let store = await open(disk)
  const end = async (name: string): Promise<void> => {
    await store.append([{ index: store.last.index + 1, term: 1, bytes: new Uint8Array(50) }])
    await store.succeed?.({ at: { term: 1, index: 10 }, chunks: [] }, { hardState: new Uint8Array(), name })
  }
  const there = (): Set<string | undefined> => new Set(disk.paths().flatMap((path) => /ended\/\d+-(\w+)/.exec(path)?.[1] ?? []))
  for (const name of ['a', 'b', 'c', 'd', 'e']) await end(name)
  for (const { name, handedOver } of (await store.ended?.()) ?? []) if (name !== 'b') await handedOver()
  await end('f')
  expect(there()).toEqual(new Set(['b', 'd', 'e', 'f']))
  await store.close()
  store = await open(disk)
  expect((await store.ended?.())?.map(({ name }) => name)).toEqual(['b', 'f'])
  for (let i = 0; i < 20; i++) await end(`more${i}`)
  expect(there()).toEqual(new Set(Array.from({ length: 16 }, (_, i) => `more${i + 4}`)))
})
