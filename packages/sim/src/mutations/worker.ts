/**
 * A worker thread that loads the sources, applies the mutation that `workerData` names (if any), and simulates the
 * seeds that it receives.
 */
import { enableCompileCache, flushCompileCache, registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import { parentPort, workerData } from 'node:worker_threads'
import type { SeedRequest } from '../campaign.ts'
import { editsOf, mutate, urlOf } from './mutation.ts'
import type { Mutation } from './mutation.ts'

const fault = workerData as Mutation | undefined
const edits = fault === undefined ? [] : editsOf(fault)
const unapplied = new Set(edits)

// Cache compiled code. Each mutation (a deliberately injected bug) is tested in a worker that loads all sources again.
// Without the cache, that loading takes longer than the simulation itself.
//
// A mutated file never runs from the cached code of its original, because Node uses cached code only if it matches the
// loaded source.
enableCompileCache(fileURLToPath(new URL('../../../../node_modules/.cache/mutations', import.meta.url)))
if (fault !== undefined) {
  const editsByUrl = Map.groupBy(edits, (edit) => urlOf(edit).href)
  registerHooks({
    load: (url, context, nextLoad) => {
      const loaded = nextLoad(url, context)
      const own = editsByUrl.get(url)
      if (own === undefined) return loaded
      for (const edit of own) unapplied.delete(edit)
      const { source } = loaded
      return { ...loaded, source: own.reduce(mutate, typeof source === 'string' ? source : new TextDecoder().decode(source)) }
    },
  })
}

const { WORLDS } = await import('../worlds.ts')
if (fault?.world === 'history') await import('../history/run-seed.ts') // `WORLDS` loads it only at its first seed
if (fault === undefined) flushCompileCache()
for (const { file } of unapplied) throw new Error(`the simulator does not load ${file}; run Node with --conditions=@mosaik/source`)

parentPort?.on('message', ({ world, seed }: SeedRequest) => {
  void WORLDS[world](seed).then((outcome) => parentPort?.postMessage(outcome))
})
