import { expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { inDeployment } from '../deployment.ts'

/** Returns the sum of a pod's series of a group's metric that have all these labels. */
function metric({ endpoint }, name, ...labels) {
  const lines = endpoint.metrics.text({ format: 'prometheus' }).split('\n')
  const own = lines.filter(
    (line) => new RegExp(`^mosaik_groups_${name}(_total)?\\{`).test(line) && labels.every((each) => line.includes(each)),
  )
  return own.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
}

it('a client counts and times its calls', { tags: ['slow'] }, () =>
  inDeployment(async ({ world, web: [pod], replicas }) => {
    const map = pod.db.writer(defineMap('stock'), { copy: false })
    await map.set('tea', 0)
    const timed = () => ['forward', 'read'].map((name) => metric(pod, `raft_${name}_seconds_count`))
    const [writes, reads] = timed()
    for (const n of [1, 2, 3]) await map.set('tea', n)
    for (const key of ['tea', 'cups']) await map.fetch(key)
    expect(timed()).toEqual([writes + 3, reads + 2])

    world.partition(pod.network)
    const limits = { timeout: '3s' }
    const calls = Promise.allSettled([map.set('tea', 4, limits), map.fetch('tea', limits), map.update('cups', () => 1, limits)])
    await world.run('1s')
    expect([metric(pod, 'calls_waiting'), metric(pod, 'queries_waiting')]).toEqual([1, 1])
    expect((await calls).map(({ reason }) => reason.code)).toEqual(['ERR_UNKNOWN', 'ERR_OFFLINE', 'ERR_OFFLINE'])
    const failed = (call, code) => metric(pod, 'calls_failed', `call="${call}"`, `code="${code}"`)
    expect([failed('command', 'ERR_UNKNOWN'), failed('query', 'ERR_OFFLINE'), failed('command', 'ERR_OFFLINE')]).toEqual([1, 1, 1])
    expect(replicas.map((replica) => metric(replica, 'calls_failed', 'ERR_'))).toEqual([0, 0, 0])
  }),
)
