import { format } from 'node:util'
import { groupKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { stage } from './support.ts'

async function service(scene, count) {
  const members = []
  for (let i = 0; i < 3; i++) {
    const lines = { debug: [], info: [], warn: [], error: [] }
    const logger = Object.fromEntries(Object.keys(lines).map((level) => [level, (...words) => void lines[level].push(format(...words))]))
    const node = await scene.node({ logger, replicas: 3 })
    const groups = Array.from({ length: count }, (_, n) => node.groups.join({ key: groupKey(`key ${n}`), name: `orders-${n}` }))
    members.push({ node, groups, lines, id: node.local.id })
  }
  await Promise.all(members.map(({ node }) => node.ready()))
  await scene.pass(30_000)
  return members
}

const ofGroups = (lines) => lines.splice(0).flatMap((line) => /group orders-\d+: (.*)/.exec(line)?.[1] ?? [])

it('a member logs its leader, its voters and its readiness, each when it changes', { tags: ['slow'] }, () =>
  stage(1, async (scene) => {
    const members = await service(scene, 1)
    const old = members.find(({ groups }) => groups[0].isLeader)
    const [survivor, other] = members.filter((each) => each !== old)
    const [group] = survivor.groups
    const named = (id) => (id === survivor.id ? `${id} (this node)` : id)
    const voters = (...some) => {
      const names = some.map(({ id }) => named(id))
      return `the voters are ${names.sort((a, b) => (a < b ? -1 : 1)).join(', ')}`
    }
    const READY = 'this member is ready: it has a leader, and has caught up'
    expect(ofGroups(survivor.lines.info)).toEqual([`the leader in term ${group.term} is ${old.id}`, voters(...members), READY])

    scene.world.crash(old.node)
    await scene.pass(10_000)
    expect(ofGroups(survivor.lines.info)).toEqual([
      expect.stringMatching(/^this member is not ready: no leader for .* voters reachable/),
      `the leader in term ${group.term} is ${named(group.leader)}`,
      READY,
    ])

    const added = await scene.node({ logger: false, replicas: 3, discovery: { bootstrap: survivor.node.local.addresses } })
    added.groups.join({ key: groupKey('key 0') })
    await scene.pass(60_000)
    expect(ofGroups(survivor.lines.info).at(-1)).toBe(voters(survivor, other, { id: added.local.id }))

    await survivor.node.close()
    expect(ofGroups(survivor.lines.info).filter((line) => line.includes('not ready'))).toEqual([])
  }),
)

it('a failover of many groups logs a few lines, and counts the others', { tags: ['slow'] }, () =>
  stage(2, async (scene) => {
    const [lost, survivor] = await service(scene, 60)
    await Promise.all(lost.groups.map((group) => group.transferLeadership(lost.id)))
    await scene.pass(30_000)
    const { debug, info, warn, error } = survivor.lines
    for (const lines of [debug, info, warn, error]) lines.length = 0

    scene.world.crash(lost.node)
    await scene.pass(60_000)
    const ofLeaders = (lines) => lines.filter((line) => line.includes('the leader in term'))
    expect([ofLeaders(info).length, ofLeaders(debug).length]).toEqual([10, 50])
    expect(info).toContainEqual(
      expect.stringContaining('50 more changes to not ready, 50 more changes of a leader, 50 more changes to ready'),
    )
    expect(info.length + warn.length + error.length).toBeLessThan(60)
  }),
)
