import { describe, expect, it } from 'vitest'
import { simGroup } from '../../src/testing/index.ts'
import type { SimGroup } from '../../src/testing/index.ts'
import { groupKey } from '../../src/group-key.ts'
import type { Group } from '../../src/types.ts'
import { Journal } from '../group/world.ts'

const BOOTSTRAP_MS = 3_000

/** Creates a group with the default timing. */
const world = (seed: string): Promise<SimGroup<Journal>> => simGroup({ machine: () => new Journal(), members: 0, seed, consensus: {} })

describe('the first write of a group', () => {
  it('of a node alone comes after bootstrapDelay', async () => {
    await using cluster = await world('alone')
    const node = await cluster.add()
    await cluster.run(node.group.execute('first'))
    expect(cluster.now).toBeGreaterThanOrEqual(BOOTSTRAP_MS)
    expect(cluster.now).toBeLessThan(BOOTSTRAP_MS + 500)
  })

  it.each([
    ['observer', 1_500],
    ['observer', 300],
    ['normal', 1_500],
    ['normal', 300],
  ] as const)(
    'is not postponed by others that join one after the other: %s, every %i ms',
    { tags: ['slow'] },
    async (preference, every) => {
      await using cluster = await world(`joining ${preference} ${every}`)
      const node = await cluster.add()
      let at = 0
      void node.group.execute('first', { timeout: '1m' }).then(() => (at = cluster.now))
      while (at === 0 && cluster.now < 20_000) {
        await cluster.add({ preference })
        await cluster.pass(every)
      }
      expect(at).toBeGreaterThan(0)
      expect(at).toBeLessThan(BOOTSTRAP_MS + 500)
      await cluster.converged()
      expect(node.machine.lines).toEqual(['first'])
    },
  )

  it('takes less than half a second in a network that has been up for a while', async () => {
    await using cluster = await world('known')
    for (let i = 0; i < 4; i++) await cluster.add()
    await cluster.pass('10s')
    for (const [i, { groups }] of cluster.members.entries()) {
      const group = groups.join({ key: groupKey(`another ${i}`), machine: new Journal() })
      const from = cluster.now
      await cluster.run(group.execute('first'))
      expect(cluster.now - from).toBeLessThan(500)
    }
  })

  it('bootstraps one lineage, even if all members join at once in an established network', { tags: ['slow'] }, async () => {
    let forks = 0
    for (let seed = 0; seed < 10; seed++) {
      await using cluster = await world(`at once ${seed}`)
      for (let i = 0; i < 4; i++) await cluster.add()
      await cluster.pass('10s')
      const key = groupKey('another')
      const groups = cluster.members.map((member): Group<string, unknown, unknown, number> => {
        return member.groups.join({ key, machine: new Journal() })
      })
      const from = cluster.now
      await cluster.run(Promise.all(groups.map((group, i) => group.execute(`first ${i}`))))
      expect(cluster.now - from).toBeLessThan(1_000)
      if (new Set(groups.map(({ lineage }) => lineage)).size > 1) forks++
    }
    expect(forks).toBe(0)
  })
})
