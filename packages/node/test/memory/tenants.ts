/** `tenants.ts KIND` gives each tenant a small collection until a write fails, and prints the error's code. */
import { createNetwork, type Database, defineMap, definePriorityQueue, defineSet, defineTopic, defineWorkQueue } from '../../src/index.ts'

const WRITES: Record<string, (db: Database, name: string) => Promise<unknown>> = {
  map: (db, name) => once(db.writer(defineMap(name)), (map) => map.insert('a', 1)),
  set: (db, name) => once(db.writer(defineSet(name)), (set) => set.insert(1)),
  'priority-queue': (db, name) => once(db.writer(definePriorityQueue(name)), (queue) => queue.insert(1, 'a', 1)),
  'work-queue': (db, name) => once(db.writer(defineWorkQueue(name)), (queue) => queue.add(1)),
  topic: (db, name) => once(db.writer(defineTopic(name)), (topic) => topic.append(1)),
}

async function once<H extends AsyncDisposable>(handle: H, write: (handle: H) => Promise<unknown>): Promise<void> {
  await using opened = handle
  await write(opened)
}

await using network = await createNetwork('tenants', { listen: [], logger: false })
const db = network.database('shop')
const write = WRITES[process.argv[2] as string] as (typeof WRITES)[string]
try {
  for (let tenant = 0; ;) await Promise.all(Array.from({ length: 50 }, () => write(db, `tenant ${tenant++}`)))
} catch (error) {
  console.log((error as { code?: string }).code)
}
