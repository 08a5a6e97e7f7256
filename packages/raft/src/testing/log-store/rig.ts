import assert from 'node:assert/strict'
import { MosaikError } from '@mosaik/core'
import type { LogStore } from '../../storage/types.ts'
import { assertSame } from './plain-log.ts'
import type { LogRig, LogStoreBuilder, LogStoreCase } from './types.ts'

/** Runs one test case. Afterwards it closes all stores that the case has opened, even if the case has failed. */
export async function runLogCase(testCase: LogStoreCase, builder: LogStoreBuilder): Promise<void> {
  const places = new Map<LogStore, string>()
  const rig = createRig(builder, places)
  try {
    await testCase.run(rig)
  } finally {
    // Ignore errors, because a crashed store may have nothing left to close.
    for (const store of places.keys()) await store.close().catch(() => {})
    await builder[Symbol.asyncDispose]?.()
  }
}

function createRig(builder: LogStoreBuilder, places: Map<LogStore, string>): LogRig {
  const beside = (store: LogStore): LogStore => {
    const place = places.get(store) as string
    const other = builder.create(place)
    places.set(other, place)
    return other
  }
  const again = async (store: LogStore): Promise<LogStore> => {
    const other = beside(store)
    await other.open()
    return other
  }
  const reopen = async (store: LogStore): Promise<LogStore> => {
    if (!store.durable) return store
    await store.close()
    return again(store)
  }
  return {
    beside,
    reopen,
    open: async () => {
      const place = `place-${places.size}`
      const store = builder.create(place)
      places.set(store, place)
      await store.open()
      return store
    },
    crash: async (store) => {
      await builder.crash?.(store)
      return again(store)
    },
    check: async (store, plain) => {
      await assertSame(store, plain)
      const other = await reopen(store)
      await assertSame(other, plain)
      return other
    },
  }
}

/** Asserts that a call throws or rejects with this error code, and returns the error. */
export async function assertCode(call: () => unknown, code: string): Promise<MosaikError> {
  try {
    await call()
  } catch (error) {
    assert.ok(MosaikError.is(error, code), `expected the error code ${code}, but the call failed with ${String(error)}`)
    return error
  }
  return assert.fail(`the call succeeded, but should have failed with ${code}`)
}

export function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  return Array.fromAsync(chunks, (chunk) => new Uint8Array(chunk))
}
