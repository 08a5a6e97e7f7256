import assert from 'node:assert/strict'
import type { EndedLog, LogStore } from '../../storage/types.ts'
import { asText, makeEntry, PlainLog } from './plain-log.ts'
import { assertCode, collect } from './rig.ts'
import type { LogStoreCase } from './types.ts'

const text = (value: string): Uint8Array => new TextEncoder().encode(value)

/** A store that can archive ended lineages. */
type ArchivingStore = LogStore & Required<Pick<LogStore, 'succeed' | 'ended'>>

/** Makes the store archive its current lineage and start a new one at `index`. Returns the directory of the archive. */
async function succeed(store: LogStore, plain: PlainLog, name: string, index: number): Promise<string> {
  const [at, hardState] = [{ term: 8, index }, text(`after ${name}`)]
  const { directory } = await (store as ArchivingStore).succeed({ at, chunks: [text(`state ${index}`)] }, { hardState, name })
  plain.write({ reset: at, hardState })
  return directory
}

async function names(store: LogStore): Promise<string[]> {
  return (await (store as ArchivingStore).ended()).map(({ name }) => name)
}

async function assertEnded(ended: EndedLog, plain: PlainLog): Promise<void> {
  assert.deepEqual([ended.first, { ...ended.last }], [plain.before.index + 1, plain.last])
  const found = await ended.entries(ended.first, ended.last.index)
  assert.deepEqual(
    found.map(({ index, term, bytes }) => [index, term, asText(bytes)]),
    plain.entries.map(({ index, term, bytes }) => [index, term, asText(bytes)]),
  )
}

/**
 * Test cases for a store that archives an ended lineage and continues with the next one (the methods `succeed` and
 * `ended`).
 */
export const successionCases: readonly LogStoreCase[] = [
  {
    name: 'a lineage ends, and the next one begins with its snapshot; the old one can be read until it is handed over',
    needs: 'succession',
    run: async (rig) => {
      const plain = new PlainLog()
      let store = await rig.open()
      const old = { entries: plain.next(30, 2, 300), hardState: text('old') }
      plain.write(old)
      await store.write(old)
      await store.saveSnapshot({ at: { term: 2, index: 9 }, chunks: [text('old state')] })
      plain.prune(5)
      await store.prune(5)
      const before = plain.copy()
      const directory = await succeed(store, plain, 'old', 1000)
      for (const _ of ['here', 'again']) {
        const [ended, more] = await (store as ArchivingStore).ended()
        assert.deepEqual([ended?.name, ended?.directory, more], ['old', directory, undefined])
        await assertEnded(ended as EndedLog, before)
        await assertCode(() => ended?.entries(5, 6), 'ERR_PRUNED')
        assert.equal((await ended?.entries(6, 30, 600))?.length, 2)
        assert.deepEqual((await collect(store.readSnapshot())).map(asText), [asText(text('state 1000'))])
        assert.equal(store.snapshot?.at.index, 1000)
        const entries = plain.next(3, 9)
        plain.write({ entries })
        await store.append(entries)
        store = await rig.check(store, plain)
      }
      const [ended] = await (store as ArchivingStore).ended()
      await ended?.handedOver()
      await ended?.handedOver()
      assert.deepEqual(await names(store), [])
      store = await rig.check(store, plain)
      assert.deepEqual(await names(store), [])
      await assertEnded(ended as EndedLog, before)
    },
  },
  {
    name: 'ended lineages are kept until they are handed over',
    needs: 'succession',
    run: async (rig) => {
      const plain = new PlainLog()
      let store = await rig.open()
      const ends: PlainLog[] = []
      for (const name of ['a', 'b', 'c', 'd', 'e']) {
        const entries = plain.next(3, 1)
        plain.write({ entries })
        await store.append(entries)
        ends.push(plain.copy())
        await succeed(store, plain, name, 100 * ends.length)
        store = await rig.check(store, plain)
      }
      assert.deepEqual(await names(store), ['a', 'b', 'c', 'd', 'e'])
      for (const [i, ended] of (await (store as ArchivingStore).ended()).entries()) await assertEnded(ended, ends[i] as PlainLog)
    },
  },
  {
    name: 'a succession that is refused, or whose snapshot fails, changes nothing',
    needs: 'succession',
    run: async (rig) => {
      const [store, plain] = [(await rig.open()) as ArchivingStore, new PlainLog()]
      plain.write({ entries: plain.next(3, 1) })
      await store.append(plain.entries)
      const next = { hardState: text('no'), name: 'old' }
      const at = { term: 1, index: 9 }
      const failure = new Error('no more chunks')
      await assert.rejects(store.succeed({ at, chunks: failing(failure) }, next), failure)
      for (const name of ['', '../up', 'a/b', 'x'.repeat(101)]) {
        await assertCode(() => store.succeed({ at, chunks: [] }, { ...next, name }), 'ERR_INVALID_OPTION')
      }
      await assertCode(() => store.succeed({ at, chunks: [] }, { ...next, hardState: new Uint8Array(2 ** 20 + 1) }), 'ERR_TOO_LARGE')
      assert.deepEqual(await names(store), [])
      await rig.check(store, plain)
    },
  },
  {
    name: 'writes go to the old lineage until the new snapshot is stored, and not afterwards',
    needs: 'succession',
    run: async (rig) => {
      const [store, plain] = [(await rig.open()) as ArchivingStore, new PlainLog()]
      const gate = Promise.withResolvers<void>()
      const chunks = (async function* () {
        await gate.promise
        yield text('slow')
      })()
      const succeeding = store.succeed({ at: { term: 1, index: 7 }, chunks }, { hardState: text('next'), name: 'old' })
      await assertCode(() => store.saveSnapshot({ at: { term: 1, index: 3 }, chunks: [] }), 'ERR_ALREADY_EXISTS')
      const entries = plain.next(2, 1)
      plain.write({ entries })
      await store.append(entries)
      gate.resolve()
      await succeeding
      await assertCode(() => store.append([makeEntry(3, 1)]), 'ERR_INVALID_OPTION')
      await assertEnded((await store.ended())[0] as EndedLog, plain)
      plain.write({ reset: { term: 1, index: 7 }, hardState: text('next') })
      await rig.check(store, plain)
    },
  },
]

async function* failing(error: Error): AsyncGenerator<Uint8Array, void, undefined> {
  yield text('begun')
  throw error
}
