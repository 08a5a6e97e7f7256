import { setTimeout as sleep } from 'node:timers/promises'
import { type Database, defineLocks, defineMap, defineWorkQueue } from '../../src/index.ts'
import { JOBS, type Request } from './messages.ts'

const CALL = { timeout: '5s' } as const
/** For the last jobs, which all members compete to add. With all scenarios running, one round trip can take a second. */
const DRAIN = { timeout: '1m' } as const
const BATCH = 25
const IMPORT = { ms: 60_000, inFlight: 20_000 }

/**
 * Serves the subject `accounts`. The value of a key is a balance in one Map, and a write transfers the difference from
 * another Map. Meanwhile the workers add `JOBS` jobs, each of which adds 1 to a sum.
 */
export function serveAccounts(db: Database, open: { copy: true }, isWorker: boolean): (request: Request) => Promise<number> {
  const [checking, savings] = [
    db.writer(defineMap<string, number>('checking'), open),
    db.writer(defineMap<string, number>('savings'), open),
  ]
  const jobs = db.writer(defineWorkQueue<null>('jobs', {}, { attempts: 1_000, retention: { entries: 100 } }), open)
  const addJobs = (options: typeof CALL | typeof DRAIN) =>
    db.transaction((tx) => {
      const added = tx.in(checking).get('added') ?? 0
      if (added === JOBS) return false
      tx.in(checking).insert('added', added + BATCH)
      for (let i = 0; i < BATCH; i++) tx.in(jobs).add(null)
      return true
    }, options)
  const addLater = (): void => void setTimeout(() => void addJobs(CALL).then(addLater, addLater), 500).unref()
  if (isWorker) {
    jobs.work(async (job) => void (await db.transaction((tx) => (tx.in(savings).increment('sum'), tx.complete(job)))), { concurrency: 32 })
    addLater() // a later call adds what a failed one has not
  }

  return async ({ kind, key, expected, value }) => {
    if (key === 'import') return importBesideLeases(db)
    if (key === 'sum') {
      while ((await addJobs(DRAIN)).result);
      while (jobs.counts.waiting + jobs.counts.active + jobs.counts.delayed > 0)
        await jobs.when.updated({ signal: AbortSignal.timeout(60_000) })
    }
    if (kind === 'weak-read') return savings.get(key) ?? 0
    const { result } = await db.transaction((tx) => {
      const [rest, balance] = [tx.in(checking).get(key) ?? 0, tx.in(savings).get(key) ?? 0]
      if (rest + balance !== 0) return -1 // no call has this result, so the checker rejects the history
      if (kind === 'swap' || (kind === 'cas' && balance === expected)) {
        tx.in(checking).insert(key, rest - (value - balance))
        tx.in(savings).insert(key, value)
      }
      return kind === 'cas' ? Number(balance === expected) : balance
    }, CALL)
    return result
  }
}

/** Saturates a Map from within a job that holds a lock. Returns the number of writes, and rejects if either was lost. */
async function importBesideLeases(db: Database): Promise<number> {
  const [rows, imports] = [
    db.writer(defineMap<number, string>('rows')),
    db.writer(defineWorkQueue<null, number>('imports', {}, { attempts: 1 })),
  ]
  await using lock = await db.writer(defineLocks('locks')).acquire('import')
  await using _ = imports.work(async () => {
    let [count, isOver] = [0, false]
    const lane = async (key: number): Promise<void> => {
      while (!isOver) await rows.insert(key, `${count++}`.padEnd(1_000), { timeout: '1m' })
    }
    await Promise.all([sleep(IMPORT.ms).then(() => (isOver = true)), ...Array.from({ length: IMPORT.inFlight }, (_, key) => lane(key))])
    return count
  })
  const count = await imports.result((await imports.add(null)).id)
  await db.transaction((tx) => tx.holds(lock))
  await db.drop('rows')
  return count
}
