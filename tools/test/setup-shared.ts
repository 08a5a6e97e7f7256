import { setImmediate } from 'node:timers/promises'
import { afterAll, vi } from 'vitest'
import { trackAbortListeners } from '../../packages/sim/src/abort-listeners.ts'

const listeners = trackAbortListeners()

// Deterministic test files share a process, so each file must restore the process's state.
afterAll(async () => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  listeners[Symbol.dispose]()
  for (let left = 10_000; process.getActiveResourcesInfo().includes('Immediate'); left--) {
    if (left === 0) throw new Error('a test of this file left a loop running, which would slow down the files after it')
    await setImmediate()
  }
})
