import { appendFileSync } from 'node:fs'
import { threadId } from 'node:worker_threads'
import type { RunningJob } from '../../src/index.ts'

export type Order = readonly [action: string, argument?: unknown]

const never = (): Promise<never> => new Promise(() => {})
const crashSoon = (): unknown => setImmediate(() => JSON.parse('stray'))

const ACTIONS: Record<string, (job: RunningJob<Order>) => unknown> = {
  echo: ({ id, attempt, data }) => ({ id, attempt, argument: data[1], threadId }),
  spin: ({ progress }) => {
    for (;;) progress(0.5)
  },
  listen: ({ signal, progress, data }) => {
    signal.addEventListener('abort', () => appendFileSync(data[1] as string, (signal.reason as { code: string }).code))
    progress(1)
    return never()
  },
  chargeCard: () => {
    const cause = new AggregateError([Object.assign(new Error('refused'), { code: 'ECONNREFUSED' })])
    throw Object.assign(new TypeError('declined', { cause }), { code: 'E_CARD', response: { status: 402, retry() {} } })
  },
  giveUp: ({ fatal }) => Promise.reject(fatal('no such user')),
  postpone: ({ postpone }) => Promise.reject(postpone('1h')),
  unstorable: () => () => {},
  exit: () => process.exit(3),
  crash: () => Promise.all([crashSoon(), never()]),
  crashWhenIdle: () => Boolean(setTimeout(crashSoon, 100)),
}

// oxlint-disable-next-line import/no-default-export -- `inThreads` runs the default export
export default function handle(job: RunningJob<Order>): unknown {
  return ACTIONS[job.data[0]]!(job)
}
