/** A member with logs on disk and default timing, or a client. Its argument is a `MemberOptions`; it serves the requests of its parent process. */
import { join } from 'node:path'
import { createNetwork, defineMap, fileLog, groupKey, MosaikError, secretKey } from '../../src/index.ts'
import type { GroupEvent, StateMachine } from '../../src/index.ts'
import { serveAccounts } from './accounts.ts'
import type { MemberMessage, MemberOptions, Request, Subject } from './messages.ts'

class Registers implements StateMachine<Request, string, number, number, [string, number][]> {
  readonly name = 'registers'
  #values = new Map<string, number>()

  apply({ kind, key, expected, value }: Request): number {
    const previous = this.query(key)
    if (kind === 'swap' || previous === expected) this.#values.set(key, value)
    return kind === 'swap' ? previous : Number(previous === expected)
  }
  query(key: string): number {
    return this.#values.get(key) ?? 0
  }
  snapshot(): [string, number][] {
    return [...this.#values]
  }
  install(values: [string, number][]): void {
    this.#values = new Map(values)
  }
}

const CALL = { timeout: '5s' } as const
/** Small, so that members that were away receive snapshots. */
const retention = { entries: 200 }

const { directory, listen, bootstrap, size, sizing, role } = JSON.parse(process.argv[2] as string) as MemberOptions
const [client, copy] = [role.startsWith('client'), role !== 'client without copies']
const send = (message: MemberMessage): void => void process.send?.(message)
process.on('disconnect', () => process.exit())

const network = await createNetwork('linearizability', {
  secretKey: secretKey(directory),
  secret: false,
  listen: [listen],
  discovery: { bootstrap },
  closeOnSignal: true,
  client,
  ...sizing,
})
const db = network.database('bank', { storage: fileLog(join(directory, 'bank')), retention })
const Values = defineMap<string, number>('map')
// Without copies, only the weak reads throw, and the history leaves them out.
const open = { copy: copy as true }
const map =
  role === 'member' ? network.collections.writer(Values, { storage: fileLog(join(directory, 'map')), retention }) : db.writer(Values, open)
const registers = network.groups.join({
  key: groupKey('registers'),
  machine: new Registers(),
  storage: fileLog(join(directory, 'registers')),
  retention,
})
const SERVERS = { map: callMap, registers: callRegisters, accounts: serveAccounts(db, open, role !== 'replica') }

async function callMap({ kind, key, expected, value }: Request): Promise<number> {
  if (kind === 'weak-read') return map.get(key) ?? 0
  if (kind === 'read') return (await map.fetch(key, CALL)) ?? 0
  if (key.startsWith('map/hot')) return (await map.transaction((tx) => [tx.get(key) ?? 0, tx.insert(key, value)], CALL)).result[0] as number
  if (kind === 'cas') return Number((await map.compareExchange(key, expected || undefined, value, CALL)).result)
  return (await (value === 0 ? map.remove(key, CALL) : map.insert(key, value, CALL))).result ?? 0
}

async function callRegisters(request: Request): Promise<number> {
  const { kind, key } = request
  if (kind === 'swap' || kind === 'cas') return (await registers.execute(request, CALL)).reply
  return (await registers.query(key, { ...CALL, consistency: kind === 'read' ? 'strong' : 'weak' })).result
}

/** Reports elections that this member wins. Ends the process on an event that these faults must not cause. */
async function watch(subject: Subject, events: AsyncIterable<GroupEvent>): Promise<void> {
  for await (const event of events) {
    if (event.type === 'leader' && event.leader === network.local.id) send({ type: 'leads', subject, term: event.term })
    if (event.type === 'failed') throw event.error
    if (event.type === 'diverged') throw new Error(`the state of ${subject} has diverged`)
  }
}

void watch('map', map.group.events())
void watch('registers', registers.events())
void watch('accounts', db.group.events())
process.on('message', ({ id, request }: { id: number; request: Request }) => {
  void SERVERS[request.subject](request).then(
    (result) => send({ type: 'reply', id, outcome: { result } }),
    (error: unknown) => send({ type: 'reply', id, outcome: { error: MosaikError.is(error) ? error.code : String(error) } }),
  )
})
send({ type: 'started' })
try {
  await network.ready()
  send({ type: 'ready' })
  for (const { members } of [map.group, registers, db.group]) {
    await members.until((all) => all.filter(({ standing }) => standing === 'voter').length >= size)
  }
  send({ type: 'formed' })
} catch (error) {
  // A release can close this member before it votes.
  if (!MosaikError.is(error) || error.code !== 'ERR_CLOSED') throw error
}
