/** A thread that loads the sources, with one fault if `workerData` names one, and plays the seeds that it receives. */
import { enableCompileCache, flushCompileCache, registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import { parentPort, workerData } from 'node:worker_threads'
import type { Question } from '../campaign.ts'
import { mutate, urlOf } from './mutation.ts'
import type { Fault } from './mutation.ts'

const fault = workerData as Fault | undefined
let isApplied = false

// Every mutation loads all sources again, which costs more than its seed. Node checks cached code against the source that the hook returns.
enableCompileCache(fileURLToPath(new URL('../../../../node_modules/.cache/mutations', import.meta.url)))
if (fault !== undefined) {
  const target = urlOf(fault).href
  registerHooks({
    load: (url, context, nextLoad) => {
      const loaded = nextLoad(url, context)
      if (url !== target) return loaded
      isApplied = true
      const { source } = loaded
      return { ...loaded, source: mutate(typeof source === 'string' ? source : new TextDecoder().decode(source), fault) }
    },
  })
}

const { WORLDS } = await import('../worlds.ts')
if (fault === undefined) flushCompileCache()
else if (!isApplied) throw new Error(`the simulator does not load ${fault.file}; run Node with --conditions=@mosaik/source`)

parentPort?.on('message', ({ world, seed }: Question) => {
  void WORLDS[world](seed).then((outcome) => parentPort?.postMessage(outcome))
})
