/** A member of a bank for `ProcessGroup`, or with `inMemory` a client. Each input line is `recover`, or a transfer: `id from to cents`. */
import { createInterface } from 'node:readline'
import { createNetwork, groupKey, type MosaikError } from '@mosaik/node'
import type { MemberArguments, Told } from '../../raft/test/process/processes.ts'
import { sqliteMachine } from '../src/index.ts'

const {
  network: name,
  directory,
  listen,
  bootstrap,
  timeout,
  retention = 0,
  inMemory,
} = JSON.parse(`${process.argv[2]}`) as MemberArguments
const say = (what: Told): void => console.log(JSON.stringify(what))

const machine = sqliteMachine({
  name: 'bank',
  // The ledger has no key, so that nothing but Mosaik keeps a transfer from being applied twice.
  setup: (db) =>
    db.exec(`CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents INTEGER NOT NULL CHECK (cents >= 0));
      CREATE TABLE ledger (line TEXT);
      INSERT INTO accounts VALUES (0, 100), (1, 100), (2, 100), (3, 100)`),
  apply(db, line: string) {
    const [, from = 0, to = 0, cents = 0] = line.split(' ').map(Number)
    db.prepare('INSERT INTO ledger VALUES (?)').run(line)
    db.prepare('UPDATE accounts SET cents = cents + ? WHERE id = ?').run(cents, to)
    db.prepare('UPDATE accounts SET cents = cents - ? WHERE id = ?').run(cents, from)
  },
  query: () => undefined,
})

const network = await createNetwork(name, { listen: [listen], bootstrap, ...(!inMemory && { dataDir: directory }) })
const options = { key: groupKey('bank'), machine, replicas: 3, consensus: 'fast' } as const
const member = inMemory ? undefined : network.groups.join({ ...options, retention: { entries: retention } })
const bank = member ?? network.groups.join({ ...options, copy: false })
say({ started: network.local.id, address: `${network.local.addresses[0]}` })

createInterface({ input: process.stdin })
  .on('close', () => process.exit())
  .on('line', (line) =>
    (line === 'recover' && member !== undefined ? member.recover() : bank.execute(line, { timeout })).then(
      () => say({ type: 'done', done: line }),
      ({ code }: MosaikError) => say({ type: 'done', failed: line, code }),
    ),
  )
for await (const event of member?.events() ?? []) {
  if (event.type === 'failed') say({ ended: String(event.error) })
  if (event.type === 'superseded' || event.type === 'diverged') say({ surprise: event.type })
}
