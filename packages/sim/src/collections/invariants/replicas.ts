import type { CollectionRun, CollectionInvariant } from '../world/collections-sim.ts'
import { inWords, shownAt } from './states.ts'

/**
 * Replicas at the same version must show the same state. Checked on every read and whenever a handle's version changes.
 */
export const replicas: CollectionInvariant = {
  name: 'same-version-same-state',
  rule: 'the same version is the same state on every member (docs/reference/collections.md, reading)',
  watch: (_sim, fail) => ({
    onRead: ({ run, version, shown }) => {
      if (run.isLeaving) return
      const expected = shownAt(run, version)
      if (shown !== expected)
        fail(`${run.name} shows ${shown} at version ${inWords(version)}, but the state at that version was ${expected}`)
    },
  }),
}

export const forwards: CollectionInvariant = {
  name: 'versions-go-forward',
  rule: 'a handle never goes back within a lineage (docs/consistency.md, promise 3)',
  watch: (_sim, fail) => {
    const newest = new WeakMap<CollectionRun, { readonly of: string; readonly index: number }>()
    return {
      onRead: ({ run, version, member }) => {
        const of = `${version.lineage} ${member}`
        const before = newest.get(run)
        if (before?.of === of && version.index < before.index)
          fail(`${run.name} went back from index ${before.index} to the earlier version ${inWords(version)}`)
        newest.set(run, { of, index: version.index })
      },
    }
  },
}
