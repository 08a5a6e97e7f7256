/** One of three replicas of a service with a database, `openSql`, an outbox and its own state machine. */
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { openOutbox } from '@mosaik/adapters/outbox'
import { createNetwork, defineMap, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { createLedger } from './machines.ts'

const { SITE, LEDGER_FILE, LOAD_NAME } = process.env
const CALLERS = 4
/** Under load, a job takes this long, so that jobs are waiting and running when the site is lost. */
const JOB_MS = 200

const network = await createNetwork('shop', { zeroConfig: 'machine', replicas: 3, env: true })
const sql = openSql(network, { key: groupKey(`sql of ${SITE}`) })
const db = network.database('shop')
const carts = db.writer(defineMap<string, number>('carts'))
const restore = LEDGER_FILE === undefined ? undefined : readFileSync(LEDGER_FILE)
const ledger = network.groups.join({ key: groupKey(`ledger of ${SITE}`), machine: createLedger(), restore })
await network.ready()

// No key of `effects` refuses a second row for an order.
await sql.executeMultiple('CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY); CREATE TABLE IF NOT EXISTS effects (id TEXT)')
const bookings = await openOutbox(sql, db, defineWorkQueue<string, void>('bookings'))
bookings.work(
  async (job) => {
    if (LOAD_NAME !== undefined) await delay(JOB_MS)
    await sql.batch([['INSERT INTO effects VALUES (?)', [job.data]], bookings.toComplete(job)])
  },
  { concurrency: LOAD_NAME === undefined ? 64 : 2 },
)
console.log(`ready with a ledger of ${(await ledger.execute(0)).reply}`)

const WRITES = {
  order: (id: string) => sql.batch([['INSERT INTO orders VALUES (?)', [id]], bookings.toAdd(id)]),
  cart: (id: string) => carts.set(id, 1),
  ledger: () => ledger.execute(1),
}

async function repeat(kind: keyof typeof WRITES, caller: number): Promise<void> {
  for (let n = 0; ; n++) {
    const id = `${LOAD_NAME}-${caller}-${n}`
    await WRITES[kind](id)
    console.log(`acknowledged ${kind} ${id} ${Date.now()}`)
    await delay(50)
  }
}

if (LOAD_NAME !== undefined) {
  const kinds = ['order', 'cart', 'ledger'] as const
  await Promise.all(kinds.flatMap((kind) => Array.from({ length: CALLERS }, (_, caller) => repeat(kind, caller))))
}
