/**
 * A member process with its log in a directory. It prints events as one JSON value per line, and executes each input
 * line as a command; the line `?` requests its state. Its only argument is a `MemberArguments`.
 */
import { createInterface } from 'node:readline'
import type { CollectionGroup } from '@mosaik/collections'
import { MosaikError, secretKey } from '@mosaik/core'
import { createDiscovery } from '@mosaik/discovery'
import { createEndpoint } from '@mosaik/libp2p'
import { createGroups, fileLog, groupKey } from '../../src/index.ts'
import { Journal } from '../group/world.ts'
import type { MemberArguments, Told } from './processes.ts'

const { network, directory, listen, bootstrap, retention, timeout, consensus, inMemory, isObserver, resubmit } = JSON.parse(
  process.argv[2] as string,
) as MemberArguments
const say = (what: Told): void => void process.stdout.write(`${JSON.stringify(what)}\n`)
const codeOf = (error: unknown): string => (MosaikError.is(error) ? error.code : String(error))

const endpoint = await createEndpoint(network, { listen: [listen], secretKey: secretKey(directory) })
const discovery = await createDiscovery(endpoint, { bootstrap, announceInterval: '1s' })
const groups = createGroups(discovery)
const own = {
  ...(inMemory !== true && { storage: fileLog(directory) }),
  ...(isObserver === true && { preference: 'observer' as const }),
}

interface Lines {
  readonly group: CollectionGroup
  write(line: string): Promise<unknown>
  /** Returns the state, including every write that was acknowledged before the call. */
  read(): Promise<readonly string[]>
}

function openJournal(): Lines {
  const joined = groups.join({
    ...own,
    key: groupKey('journal'),
    machine: new Journal(),
    consensus: consensus ?? 'fast',
    ...(resubmit === true && { resubmit }),
    ...(retention !== undefined && { retention: { entries: retention } }),
  })
  return {
    group: joined,
    write: (line) => joined.execute(line, { timeout }),
    read: async () => (await joined.query('all', { timeout })).result as readonly string[],
  }
}

const { group, write, read } = openJournal()
say({ started: endpoint.id, address: endpoint.addresses[0] as string })

async function tell(): Promise<void> {
  for await (const members of group.members) say({ voters: members.filter(({ standing }) => standing === 'voter').length })
}
async function look(): Promise<void> {
  for await (const bonds of group.bonds) say({ bonds: bonds.length })
}
async function follow(): Promise<void> {
  for await (const event of group.events()) {
    if (event.type === 'leader') say({ leader: event.leader ?? null, term: event.term })
    if (event.type === 'lineage') say({ lineage: event.lineage })
    if (event.type === 'failed') say({ ended: String(event.error) })
    if (event.type === 'superseded' || event.type === 'diverged') say({ surprise: event.type })
  }
}
void tell().catch(() => {}) // the `ended` line has reported the error
void look().catch(() => {})
void follow()

for await (const line of createInterface({ input: process.stdin })) {
  if (line === '?') {
    void read().then(
      (lines) => say({ lines, term: group.term, leader: group.leader ?? null }),
      (error: unknown) => say({ lines: null, code: codeOf(error), message: String(error) }),
    )
  } else {
    void write(line).then(
      () => say({ type: 'done', done: line }),
      (error: unknown) => say({ failed: line, code: codeOf(error) }),
    )
  }
}
process.exit() // the parent process is gone
