/**
 * Runs one part at full size, and prints a summary. Exit code 1: a check failed.
 *
 * `node --conditions=@mosaik/source packages/node/test/coordination/main.ts --part jobs|clients|locks|release|threads [--seconds 120] [--kill-every 5] [--workers 20] [--jobs 100000] [--lease-ms 6000] [--seed 1] [--transport tls|quic]`
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { bundleLibp2p } from '../../../../tools/test/bundle.ts'
import { loopbackOf } from '../../../../tools/test/transports.ts'
import { root } from '../../../../tools/test/workspace.ts'
import { playJobs } from './jobs.ts'
import { playLocks } from './locks.ts'
import { playLongJobs } from './long-jobs.ts'
import type { RunOptions } from './workers.ts'

const PARTS: Record<string, { readonly seconds: number; play(options: RunOptions): Promise<string> }> = {
  jobs: { seconds: 120, play: (options) => playJobs({ ...options, jobs: Number(values.jobs ?? 100_000) }) },
  clients: { seconds: 90, play: (options) => playJobs({ ...options, jobs: Number(values.jobs ?? 20_000) }, 'clients') },
  locks: { seconds: 120, play: playLocks },
  release: { seconds: 90, play: (options) => playLongJobs('release', options) },
  threads: { seconds: 20, play: (options) => playLongJobs('threads', options) },
}

const { values } = parseArgs({
  options: {
    part: { type: 'string' },
    seconds: { type: 'string' },
    'kill-every': { type: 'string' },
    workers: { type: 'string', default: '20' },
    jobs: { type: 'string' },
    'lease-ms': { type: 'string', default: '6000' },
    seed: { type: 'string', default: '1' },
    transport: { type: 'string', default: 'tls' },
  },
})
// A worker restarts every two seconds. As in the tests, a compile cache and the bundle of libp2p make a start three times
// cheaper.
bundleLibp2p()
Object.assign(process.env, { NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compiled'), NODE_OPTIONS: '--conditions=@mosaik/bundled' })

try {
  const part = PARTS[values.part ?? '']
  if (part === undefined) throw new Error(`--part is ${values.part ?? 'missing'}; it must be one of ${Object.keys(PARTS).join(', ')}`)
  const options = {
    seed: values.seed,
    workers: Number(values.workers),
    seconds: Number(values.seconds ?? part.seconds),
    ...(values['kill-every'] !== undefined && { killEvery: Number(values['kill-every']) }),
    leaseMs: Number(values['lease-ms']),
    listen: loopbackOf(values.transport),
    timeoutMs: 90_000,
    log: console.log,
  }
  console.log(await part.play(options))
} catch (error) {
  console.error((error as Error).message)
  process.exitCode = 1
}
