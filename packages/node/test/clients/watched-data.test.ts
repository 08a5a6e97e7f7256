import { expect, it } from 'vitest'
import { defineMap, defineTopic, defineWorkQueue } from '../../src/index.ts'
import { inDeployment } from '../deployment.ts'

/** Returns a pod's values of `mosaik_collections_<metric>` for one collection. `metric` is a pattern. */
function valuesOf({ network }, name, metric) {
  const text = network.metrics.text()
  const store = new RegExp(`^mosaik_collections_info.*name="${name}".*(store="\\w+")`, 'm').exec(text)?.[1]
  return Array.from(text.matchAll(new RegExp(`^mosaik_collections_(?:${metric})[{,].*${store}.* (\\S+)$`, 'gm')), ([, value]) =>
    Number(value),
  )
}

it('replicas report collections that they never open, and clients only their copies', { tags: ['slow'] }, () =>
  inDeployment(async (shop) => {
    await shop.order()
    await shop.world.run('2s')
    for (const pod of shop.workers) await shop.stop(pod)
    await shop.order()
    await shop.roll(shop.replicas.slice(0, 1))
    const shown = (pod) => [
      valuesOf(pod, 'orders', 'map_size'),
      valuesOf(pod, 'mails', 'jobs.*"waiting"'),
      valuesOf(pod, 'events', 'topic_lag'),
    ]
    for (const pod of shop.replicas) expect(shown(pod)).toEqual([[2], [1], [1]])
    const [web] = shop.web
    expect(shown(web)).toEqual([[2], [], []])
    for (const name of ['mails', 'events']) expect(valuesOf(web, name, 'bytes|\\w+_(?:size|paused|limit|seconds)')).toEqual([])

    await web.db.reader(defineWorkQueue('mails')).when.online()
    await web.db.drop('orders')
    await shop.world.run('1s')
    expect([shown(web), shown(shop.replicas[0])]).toEqual([
      [[0], [1], []],
      [[], [1], [1]],
    ])
  }),
)

it('beyond the limit of measured collections, waiting jobs and cursors take the places of idle ones', { tags: ['slow'] }, () =>
  inDeployment(async ({ world, web: [{ db }], replicas: [leader] }) => {
    const idle = Array.from({ length: 100 }, (_, i) => [
      db.writer(defineMap(`map ${i}`), { copy: false }).insert(0, 0),
      db.writer(defineWorkQueue(`queue ${i}`), { copy: false }).add(0, { delay: '1h' }),
    ])
    await Promise.all(idle.flat())
    await db.writer(defineWorkQueue('late'), { copy: false }).add(0)
    db.writer(defineTopic('audit')).consume('archive', () => {})
    await world.run('1s')
    expect([valuesOf(leader, 'late', 'jobs_size'), valuesOf(leader, 'audit', 'topic_lag')]).toEqual([[1], [0]])
    expect(leader.network.metrics.text().match(/^mosaik_collections_bytes/gm)).toHaveLength(200)
  }),
)
