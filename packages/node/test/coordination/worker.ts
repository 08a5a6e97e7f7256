/** A worker that runs jobs, or counts under a lock and transfers between accounts. Its argument is a `WorkerArguments`. */
import { flushCompileCache } from 'node:module'
import { getPriority, setPriority } from 'node:os'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { seededPrng } from '@mosaik/core'
import { printReport } from '../../../collections/test/process/print-report.ts'
import { createNetwork, type LocksWriter, type MapWriter, MosaikError, type RunningJob } from '../../src/index.ts'
import { ACCOUNTS, Bank, Jobs, Locks, OPENING_BALANCE, QUORUM, Sums } from './messages.ts'
import type { Run, Statement, Transfer, WorkerArguments, WorkerReport } from './messages.ts'

const say: (report: WorkerReport) => void = printReport
const {
  network: networkName,
  name,
  part,
  listen,
  bootstrap,
  dataDir,
  leaseMs,
  copy,
} = JSON.parse(process.argv[2] as string) as WorkerArguments
// Every command passes through the voters, so they must get more than a twentieth of a small machine.
if (dataDir === undefined) setPriority(Math.min(19, getPriority() + 10))
const prng = seededPrng(name)
const below = (end: number): number => prng.uint32() % end
let isStopping = false
let onAnswer: (line: string) => void = () => {}
createInterface({ input: process.stdin })
  .on('line', (line) => (line === 'stop' ? (isStopping = true) : onAnswer(line)))
  .on('close', () => process.exit()) // the parent process has ended

const network = await createNetwork(networkName, { listen: [listen], bootstrap, dataDir: dataDir ?? false, quorum: QUORUM })
const { collections } = network
flushCompileCache() // Node would write the cache at exit, but this process ends with SIGKILL
const options = { preference: dataDir === undefined ? 'observer' : 'normal', leaseTimeout: leaseMs } as const

if (part === 'jobs') {
  const jobs = collections.writer(Jobs, options)
  await jobs.when.online()
  say({ type: 'online' })
  jobs.work(handle, { concurrency: 256 })
} else if (part === 'clients') {
  const db = network.database('shop', { client: dataDir === undefined })
  const open = { copy: copy as false, leaseTimeout: leaseMs }
  const [jobs, sums] = [db.writer(Jobs, open), db.writer(Sums, open)]
  await db.ready()
  say({ type: 'online' })
  const complete = async (job: RunningJob<number, Run>): Promise<Run> => {
    const run = await handle(job)
    await db.transaction((tx) => (tx.in(sums).increment('jobs'), tx.complete(job, run)))
    return run
  }
  if (dataDir === undefined) jobs.work(complete, { concurrency: 64 })
} else {
  const [locks, bank] = [collections.writer(Locks, options), collections.writer(Bank, options)]
  await Promise.all([locks.when.online(), bank.when.online()])
  say({ type: 'online' })
  await Promise.all([count(locks), transferAll(bank)])
}

/** Ignores the job's signal, so a worker that was stopped still returns results for jobs that it has lost. */
async function handle(job: RunningJob<number, Run>): Promise<Run> {
  const run = { job: job.data, attempt: job.attempt, worker: name }
  say({ type: 'given', run })
  await delay(below(200))
  say({ type: 'done', run, isAborted: job.signal.aborted })
  return run
}

/** Raises the counter by reading and writing it. Only the fencing token protects it: the lock's signal is ignored. */
async function count(locks: LocksWriter): Promise<never> {
  for (let acquisition = 1; ; acquisition++) {
    await using lock = await locks.acquire('counter')
    const fence = { token: lock.token, holder: `${name}#${acquisition}` }
    let value = await execute(fence)
    for (let i = 0; i < 3 && value !== undefined; i++) {
      await delay(10)
      value = await execute({ ...fence, value: value + 1 })
    }
    if (value === undefined) say({ type: 'fenced', token: lock.token, isAborted: lock.signal.aborted })
  }
}

/** Has the parent process run a statement. Returns the counter's value, or undefined if the token was refused. */
async function execute(statement: Statement): Promise<number | undefined> {
  say({ type: 'given', statement })
  const line = await new Promise<string>((resolve) => (onAnswer = resolve))
  return line === 'refused' ? undefined : Number(line)
}

async function transferAll(bank: MapWriter<string, number>): Promise<void> {
  for (let number = 1; !isStopping; number++) {
    const from = below(ACCOUNTS.length)
    const to = (from + 1 + below(ACCOUNTS.length - 1)) % ACCOUNTS.length
    const transfer = { from: ACCOUNTS[from] as string, to: ACCOUNTS[to] as string, amount: 1 + below(100) }
    say({ type: 'given', transfer })
    while (!(await tryTransfer(bank, number, transfer)));
    say({ type: 'done', sum: ACCOUNTS.reduce((sum, account) => sum + (bank.get(account) ?? OPENING_BALANCE), 0) })
    await delay(below(100))
  }
  say({ type: 'stopped' })
}

/** Returns false if the transfer must be repeated. Its `number` makes a repetition harmless. */
async function tryTransfer(bank: MapWriter<string, number>, number: number, { from, to, amount }: Transfer): Promise<boolean> {
  try {
    await bank.transaction((tx) => {
      if ((tx.get(name) ?? 0) >= number) return
      tx.insert(name, number)
      tx.insert(from, (tx.get(from) ?? OPENING_BALANCE) - amount)
      tx.insert(to, (tx.get(to) ?? OPENING_BALANCE) + amount)
    })
    return true
  } catch (error) {
    if (MosaikError.is(error) && ['ERR_CONFLICT', 'ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_TIMEOUT'].includes(error.code)) return false
    throw error
  }
}
