import { defineLocks, defineMap, defineWorkQueue } from '../../src/index.ts'
import type { Definition, LocksReader, LocksWriter, MapReader, MapWriter, WorkQueueReader, WorkQueueWriter } from '../../src/index.ts'

/** The arguments of a worker process. */
export interface WorkerArguments {
  readonly network: string
  /** Name of this run of the worker. A restart gets a new one. */
  readonly name: string
  readonly part: 'jobs' | 'clients' | 'locks'
  readonly listen: string
  readonly bootstrap: readonly string[]
  /** Directory of the worker's key and logs. A worker without one is an observer, or in the part `clients` a client. */
  readonly dataDir: string | undefined
  /** Whether a client has copies. */
  readonly copy: boolean
  readonly leaseMs: number
}

/** The arguments of a replica with long jobs. */
export interface ReplicaArguments extends Omit<WorkerArguments, 'part' | 'dataDir' | 'copy'> {
  readonly part: 'release' | 'threads'
}

/** One start of a job's handler. The handler returns it as the job's result. */
export interface Run {
  readonly job: number
  readonly attempt: number
  readonly worker: string
}

export interface Transfer {
  readonly from: string
  readonly to: string
  readonly amount: number
}

/** A statement for the table of the counter: a write if it has a `value`, and otherwise a read. */
export interface Statement {
  readonly token: number
  /** Name of the acquisition that got the token. */
  readonly holder: string
  readonly value?: number
}

/** The events that a worker prints, one JSON value per line. */
export type WorkerReport =
  /** The worker's collections have caught up. */
  | { readonly type: 'online' }
  /** A job's handler has started (`given`), or is about to return (`done`). */
  | { readonly type: 'given'; readonly run: Run }
  | { readonly type: 'done'; readonly run: Run; readonly isAborted: boolean }
  /** A transfer is about to be sent (`given`), or was acknowledged and left the accounts with this `sum` (`done`). */
  | { readonly type: 'given'; readonly transfer: Transfer }
  | { readonly type: 'done'; readonly sum: number }
  /** The worker waits for a line with the counter's value, or with `refused`. */
  | { readonly type: 'given'; readonly statement: Statement }
  /** The table has refused a token. `isAborted` is the state of the lock's signal after that. */
  | { readonly type: 'fenced'; readonly token: number; readonly isAborted: boolean }
  /** The worker has ended its transfers. */
  | { readonly type: 'stopped' }

/** Number of workers that vote and keep their logs on disk. */
export const VOTERS = 3
export const QUORUM = 2
export const OPENING_BALANCE = 1_000
export const ACCOUNTS: readonly string[] = Array.from({ length: 64 }, (_, i) => `account/${i}`)

export const Jobs: Definition<WorkQueueReader<number, Run>, WorkQueueWriter<number, Run>> = defineWorkQueue('jobs', {}, { attempts: 1_000 })
/** The key `jobs` has the number of completed jobs. */
export const Sums: Definition<MapReader<string, number>, MapWriter<string, number>> = defineMap('sums')
export const Locks: Definition<LocksReader, LocksWriter> = defineLocks('locks')
/** The balance of each account, and under each worker's name the number of its transfers. */
export const Bank: Definition<MapReader<string, number>, MapWriter<string, number>> = defineMap('bank')
