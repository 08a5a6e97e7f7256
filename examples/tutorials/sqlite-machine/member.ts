import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, groupKey } from 'mosaik'
import { sqliteMachine } from 'mosaik/sqlite'

const { KEY = 'first key', NEXT, RESTORE } = process.env // the later steps set these
const { bank } = NEXT ? await import('./bank-next.ts') : await import('./bank.ts')
const dataDir = join(tmpdir(), 'mosaik-bank', process.argv[2] ?? 'a')
const network = await createNetwork('bank', { zeroConfig: 'machine', closeOnSignal: true, dataDir })

const restore = RESTORE ? { from: RESTORE } : undefined
network.groups.join({ key: groupKey(KEY), machine: sqliteMachine(bank), replicas: 3, restore })
await network.ready()
console.log('ready')
