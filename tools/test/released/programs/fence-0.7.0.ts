import { DatabaseSync } from 'node:sqlite'
import { defineLocks } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'

using database = new DatabaseSync(':memory:')
database.exec(`
  CREATE TABLE reports (name TEXT PRIMARY KEY, text TEXT NOT NULL, token INTEGER NOT NULL);
  INSERT INTO reports VALUES ('sales', '', 0)`)

/** One statement compares the token and writes, so no other write can come between the two. */
function save(text: string, token: number): string {
  const update = database.prepare(`UPDATE reports SET text = :text, token = :token WHERE name = 'sales' AND token <= :token`)
  return update.run({ text, token }).changes === 1 ? 'saved' : 'refused'
}

const Locks = defineLocks('locks')

await using world = simWorld({ seed: 1 })
await world.run(async () => {
  const bob = await world.node('tutorial')
  const ann = await world.node('tutorial', { bootstrap: bob.local.addresses })
  const locks = bob.database('shop').writer(Locks)

  const annsLock = await ann.database('shop', { client: true }).writer(Locks).acquire('sales')
  annsLock.signal.throwIfAborted() // Ann still has the lock,
  world.pause(ann) // but her process stops just before it writes.

  await using bobsLock = await locks.acquire('sales') // granted when Ann's lease has run out
  console.log('Bob:', save('by Bob', bobsLock.token))

  world.resume(ann)
  console.log('Ann:', save('by Ann', annsLock.token))
})
console.log('the report is', database.prepare('SELECT text FROM reports').get()?.['text'])
