// @module-tag slow
import { describe, expect, it } from 'vitest'
import { ledgerOf, outcome, story } from './pods.ts'

const MINUTE = 60_000
const hasLeader = ({ leader }) => leader !== undefined

/** Starts members that all vote, and writes one entry. */
async function running({ add, sleep }, count, options = {}) {
  const service = await add(count, ledgerOf, options)
  await service.handles[0].execute('paid')
  await sleep(15_000)
  return service
}

describe('one of two unsized members', () => {
  it(
    'continues when the host of the other closes the connection, even if that host then vanishes',
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 2)
      pods.kill(nodes[1])
      await pods.sleep(100)
      pods.vanish(nodes[1])
      await pods.sleep(25_000)
      expect(hasLeader(handles[0])).toBe(false)
      expect((await handles[0].query(null, { timeout: '15s' })).result).toEqual(['paid'])
    }),
  )

  it(
    'waits while the other is silent, and for recoveryTimeout once its host refuses the port',
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 2)
      const heal = pods.cut([nodes[0]], [nodes[1]])
      pods.kill(nodes[1])
      await pods.sleep(MINUTE)
      expect(handles[0].status().missing).toContain('may be running behind a partition')
      heal()
      expect(await pods.within(25_000, () => hasLeader(handles[0]))).toBe(false)
      expect(await pods.within(15_000, () => hasLeader(handles[0]))).toBe(true)
    }),
  )

  it(
    'does not take a connection that breaks at both ends for a kill',
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 2)
      pods.world.breakConnection(nodes[0], nodes[1])
      pods.cut([nodes[0]], [nodes[1]])
      await pods.sleep(MINUTE)
      expect(handles.map(hasLeader)).toEqual([false, false])
    }),
  )

  it(
    'stops counting the other as killed when that node connects again',
    story(async (pods) => {
      const first = await running(pods, 1)
      const second = await pods.add(1, ledgerOf, { identity: 'second' }, first.nodes)
      await pods.sleep(15_000)
      pods.kill(...second.nodes)
      await pods.sleep(10_000)
      await pods.start(first.nodes, { identity: 'second' })
      expect(await pods.within(MINUTE, () => hasLeader(first.handles[0]))).toBe(false)
    }),
  )

  it(
    'waits for a killed member on disk',
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 2, { volume: 'v' })
      pods.kill(nodes[1])
      await pods.sleep(MINUTE)
      expect(handles[0].status().missing).toContain('has its log on disk')
    }),
  )

  it(
    'continues after a blue/green switch that has kept the old member for over ten minutes',
    { tags: ['campaign'] },
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 2)
      await pods.sleep(11 * MINUTE)
      pods.kill(nodes[0])
      expect(await outcome(handles[1].execute('sent', { timeout: '1m' }))).toBe('ok')
    }),
  )
})

describe('the survivors of an unsized group', () => {
  it(
    'wait if one missing voter is silent, although the other was killed',
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 3)
      const late = await pods.add(1, ledgerOf, {}, nodes)
      await pods.areReady(late.nodes)
      pods.kill(nodes[0])
      pods.vanish(nodes[1])
      expect(await pods.within(10_000, () => !hasLeader(handles[2]))).toBe(true)
      expect(await pods.within(MINUTE, () => hasLeader(handles[2]))).toBe(false)
    }),
  )

  it(
    'continue if only one of them has seen the kills',
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 2)
      const late = await pods.add(2, ledgerOf, {}, nodes)
      await pods.sleep(15_000)
      pods.cut(late.nodes.slice(1), nodes)
      pods.kill(...nodes)
      expect((await late.handles[1].query(null, { timeout: '1m' })).result).toEqual(['paid'])
      expect(late.handles[1].lineage).not.toBe(handles[0].lineage)
    }),
  )

  it(
    'wait as a minority, until a newcomer makes them half',
    story(async (pods) => {
      const { nodes, handles } = await running(pods, 3)
      pods.kill(nodes[0], nodes[1])
      await pods.sleep(MINUTE)
      expect(handles[2].status().missing).toMatch(/1 of the 2 members.*half of the former members.*were killed.*recover\(\)/)
      const late = await pods.add(1, ledgerOf, {}, nodes.slice(2))
      expect(await pods.areReady([nodes[2], ...late.nodes])).toBe(true)
    }),
  )

  it(
    'do not both write when a partition separates an old member from its replacement',
    story(async (pods) => {
      const blue = await running(pods, 1)
      await pods.sleep(MINUTE)
      const green = await pods.add(1, ledgerOf, {}, blue.nodes)
      await pods.sleep(15_000)
      pods.cut(blue.nodes, green.nodes)
      await pods.sleep(MINUTE)
      expect([...blue.handles, ...green.handles].map(hasLeader)).toEqual([false, false])
    }),
  )
})
