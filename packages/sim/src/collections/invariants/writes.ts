import { versionOf } from '../actors/client.ts'
import type { Range } from '../models/queue.ts'
import type { CollectionInvariant } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'
import type { NumberedWrite } from '../world/watched.ts'
import { inWords, isInDoubt, isPast, writeAt } from './states.ts'

export const asWritten: CollectionInvariant = {
  name: 'applied-as-written',
  rule: 'each write is applied with the method and arguments of its call (docs/reference/collections.md, writing)',
  watch: (sim, fail) => ({
    onApply: (run, { change }, first) => {
      if (first !== undefined) return
      const call = sim.callOf(change.id)
      const [wrote, applied] = [call?.change, change as NumberedWrite].map((one) => one && asSent(one))
      if (wrote !== applied) fail(`${applied} was applied, but ${call?.run.name} had written ${wrote}`)
    },
  }),
}

/** Returns a write in normal form, with method aliases resolved and default arguments filled in. */
function asSent({ method, args }: NumberedWrite): string {
  if (method !== 'removeRange') return jsonOf([method === 'set' && args.length === 1 ? 'write' : method, ...args])
  const { from, to, fromExclusive = false, toInclusive = false } = args[0] as Range
  return jsonOf([method, { from, to, fromExclusive, toInclusive }])
}

export const ownWrites: CollectionInvariant = {
  name: 'own-writes-are-readable',
  rule: 'a write resolves once it has been applied locally, with the version that it created (docs/reference/collections.md, writing)',
  watch: (_sim, fail) => ({
    onWritten: (call, reading) => {
      const { run, change } = call
      const version = versionOf(call)
      if (version === undefined) return
      const what = `the call ${change.method} ${change.id} on ${run.name}`
      if (writeAt(run.oracle, version)?.change.id !== change.id)
        fail(`${what} resolved to version ${inWords(version)}, but did not create that version`)
      if (!isPast(run, version, reading.version))
        fail(`${what} resolved to version ${inWords(version)}, but its handle shows version ${inWords(reading.version)}`)
    },
  }),
}

export const reaching: CollectionInvariant = {
  name: 'versions-are-reached',
  rule: '`when.reaches` resolves when the version is reached, and rejects with ERR_SUPERSEDED if it never will be or a fork has left that in doubt (CollectionConditions)',
  watch: (_sim, fail) => ({
    onReached: (wanted, isThere, { run, version }) => {
      const is = isPast(run, wanted, version)
      if (isThere ? !is : is && !isInDoubt(run, wanted, version))
        fail(
          `${run.name} reports that version ${inWords(wanted)} ${isThere ? 'is reached' : 'will never be reached'}, but its handle is at version ${inWords(version)}`,
        )
    },
  }),
}
