import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap } from '@mosaik/node'
import { expect, it } from 'vitest'
import { sessionStore } from '../../../../packages/adapters/src/session.ts'
import { createScene } from './scene.ts'

it('the sessions of connect-redis are usable after an import, and still expire after each kind of export', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-sessions-'))
  await using nodes = new AsyncDisposableStack()
  const { node, mosaik } = createScene(async (name, discovery) =>
    nodes.use(await createNetwork(name, { listen: ['/ip4/127.0.0.1/tcp/0'], zeroConfig: 'off', logger: false, discovery })),
  )
  const ann = await node('ann')
  const db = ann.database('shop', { consensus: 'fast' })
  const [store, map] = [sessionStore(db), db.reader(defineMap('sessions'))]
  await store.length()
  const [dump, session] = [join(directory.path, 'dump.json'), { cookie: { path: '/' }, user: 'kim' }]
  const dumped = { type: 'string', value: JSON.stringify(session), ttl: 900 }
  writeFileSync(dump, JSON.stringify({ 'sess:a': dumped, 'sess:b': { ...dumped, ttl: 0 }, 'cache:a': dumped }))
  const command = (...words: string[]) => mosaik(['map', 'sessions', ...words])
  await expect(command('import', dump, '--prefix', 'sess.')).rejects.toThrow('no key of the file begins with it')
  expect(await command('import', dump, '--prefix', 'sess:')).toMatchObject([{ written: 1, expired: 1, unmatched: 1, format: 'redis' }])

  for (const [name, ...flags] of [['a.jsonl'], ['a.csv', '--stale']] as const) {
    await command('export', join(directory.path, name), ...flags)
    await store.clear()
    await command('import', join(directory.path, name))
    expect(await store.get('a')).toEqual(session)
    expect(map.ttlOf('a')).toBeGreaterThan(600_000)
    expect(map.ttlOf('a')).toBeLessThan(902_000)
  }

  // Each lifetime takes a write, and a client sends many at a time.
  writeFileSync(dump, JSON.stringify(Object.fromEntries(Array.from({ length: 300 }, (_, i) => [`many ${i}`, dumped]))))
  let members = 0
  const onValue = () => void (members = db.group.status().members.length)
  await mosaik(['map', 'sessions', 'import', dump], { onValue })
  expect([members, await store.length()]).toEqual([1, 301])
})
