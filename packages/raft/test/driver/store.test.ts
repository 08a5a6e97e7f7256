import { canonical } from '@mosaik/core'
import { expect, it } from 'vitest'
import { encodeStoredState, restoreFrom } from '../../src/driver/log/store.ts'
import { memoryLog } from '../../src/storage/memory-log.ts'
import type { LogWrite, NewSnapshot } from '../../src/storage/types.ts'
import { encodeEntryData } from '../../src/wire/entry-codec.ts'

const state = { incarnation: '0123456789abcdef', term: 4, commit: 1, lineage: undefined, vote: undefined }
const hardState = encodeStoredState(state)
const noOp = encodeEntryData({ kind: 'no-op' })

/** Returns the error message for a store with this content, or undefined if the store can be restored. */
async function refusalOf(write: LogWrite, snapshot?: NewSnapshot): Promise<string | undefined> {
  const store = memoryLog()
  await store.open()
  await store.write(write)
  if (snapshot !== undefined) await store.saveSnapshot(snapshot)
  return restoreFrom(store).then(
    () => undefined,
    (error: unknown) => {
      expect(error).toMatchObject({ code: 'ERR_STORAGE' })
      const { message } = error as Error
      expect(message).not.toMatch(/empty|delete|remove/)
      return message
    },
  )
}

const entry = (bytes: Uint8Array): LogWrite => ({ hardState, entries: [{ index: 1, term: 4, bytes }] })

it('a store of this version is read', async () => {
  expect(await refusalOf(entry(noOp))).toBeUndefined()
})

it('data from a later version is reported as such', async () => {
  const later = /later version.*the data is intact/
  const more = { ...state, lineage: null, vote: null, more: 1 }
  expect(await refusalOf({ hardState: canonical(more) })).toMatch(later)
  expect(await refusalOf(entry(new Uint8Array([200, 1, 2])))).toMatch(later)
})

it('other unreadable data is not blamed on a later version', async () => {
  const other = /cannot be read.*another program/
  expect(await refusalOf({ hardState: new Uint8Array([1, 2, 3]) })).toMatch(other)
  expect(await refusalOf(entry(new Uint8Array([1, 2, 3])))).toMatch(/the entry 1 .*another program/)
  expect(await refusalOf(entry(noOp), { at: { term: 4, index: 1 }, meta: new Uint8Array([7]), chunks: [] })).toMatch(/snapshot metadata/)
})
