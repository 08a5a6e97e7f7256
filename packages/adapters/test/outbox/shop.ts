/** Nodes with one SQL database and one database of collections, in the simulated world. */
import { type Database, defineWorkQueue, type Network } from '@mosaik/node'
import type { SqlClient } from '@mosaik/sqlite'
import { column, type Pod, withPods } from '../../../sqlite/test/sql/pods.ts'
import { openOutbox, type Outbox } from '../../src/outbox.ts'

export { column }

export interface Mail {
  readonly n: number
}

export const Mails = defineWorkQueue<Mail, unknown>('mails')
/** `effects` has no key, so that only the outbox keeps an effect from happening twice. */
export const TABLES = 'CREATE TABLE IF NOT EXISTS orders (n INTEGER PRIMARY KEY); CREATE TABLE IF NOT EXISTS effects (n INTEGER)'

export const dbOf = ({ network }: { readonly network: Network }): Database => network.database('shop')
export const outboxOf = (pod: Pod, definition = Mails): Promise<Outbox<Mail, unknown>> => openOutbox(pod.sql, dbOf(pod), definition)
export const effectsIn = (sql: SqlClient) => column(sql, 'SELECT n FROM effects ORDER BY n')
export const statesIn = (sql: SqlClient) => column(sql, 'SELECT state FROM mosaik_jobs ORDER BY seq')

/** Starts a worker that writes each job's effect. `started` has the jobs in the order in which their handlers have started. */
export function record(sql: SqlClient, mails: Outbox<Mail, unknown>) {
  const started: number[] = []
  const worker = mails.work(async (job) => {
    started.push(job.data.n)
    await sql.batch([['INSERT INTO effects VALUES (?)', [job.data.n]], mails.toComplete(job)])
  })
  return { started, worker }
}

type Tools = Parameters<Parameters<typeof withPods>[0]>[0]

export interface Shop extends Tools {
  readonly replicas: readonly Pod[]
  readonly replica: Pod
  readonly pod: Pod
  readonly other: Pod
  /** The client of `pod`. */
  readonly sql: SqlClient
}

/** Plays a story with replicas and two clients. */
export function inShop(story: (shop: Shop) => Promise<void>, { replicas: count = 1, seed = 1, groups = {} } = {}): Promise<void> {
  const play = async (tools: Tools): Promise<void> => {
    const replicas = await tools.start(count, groups)
    const pod = replicas.pop() as Pod
    const other = await tools.add('y')
    await Promise.all([...replicas, pod, other].map((each) => dbOf(each).ready()))
    await pod.sql.executeMultiple(TABLES)
    await story({ ...tools, replicas, replica: replicas[0] as Pod, pod, other, sql: pod.sql })
  }
  return withPods(play, {}, seed)
}
