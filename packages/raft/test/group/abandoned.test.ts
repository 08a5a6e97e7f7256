import { expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'

function counter() {
  let total = 0
  return { name: 'counter', apply: () => ++total, query: () => total, snapshot: () => total, install: (state) => void (total = state) }
}

it.each(['the leader', 'a follower'])('a strong read after an aborted call is final on %s', async (who) => {
  await using cluster = await simGroup({ machine: counter, seed: 1, storage: 'durable' })
  const leader = await cluster.settled()
  const { group, machine } = cluster.members.find((member) => (member === leader) === (who === 'the leader'))
  for (let round = 0; round < 20; round++) {
    const abort = new AbortController()
    const read = group.execute(null, { signal: abort.signal }).then(
      () => group.query(null),
      () => group.query(null),
    )
    await cluster.pass(round / 4)
    abort.abort()
    const { result } = await cluster.run(read, { within: 100 })
    await cluster.pass(200)
    expect(result).toBe(machine.query())
  }
})
