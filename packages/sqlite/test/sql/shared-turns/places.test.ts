// @module-tag slow
import { expect, it } from 'vitest'
import { withPods } from '../pods.ts'
import { commit, COUNTER, INCREMENT, SHARING } from './support.ts'

it('slow transactions get their share beside as many that have places of their own', () =>
  withPods(async ({ start, world, wait }) => {
    const [member, client] = await start(1)
    await member.sql.executeMultiple(COUNTER)
    await client.sql.execute('SELECT 1')
    const until = world.now + 5_000
    async function commitsOf({ sql }) {
      let count = 0
      const call = async () => {
        while (world.now < until) {
          await using tx = await sql.transaction()
          await tx.execute(INCREMENT)
          await wait(30)
          await tx.commit()
          count++
        }
      }
      await Promise.all(Array.from({ length: 16 }, call))
      return count
    }
    const [sharing, withoutCopy] = await Promise.all([commitsOf(member), commitsOf(client)])
    expect(sharing / withoutCopy).toBeGreaterThan(0.7)
  }, SHARING))

it('on a node that is cut off, each call fails after its own timeout, and none blames other writers', () =>
  withPods(async ({ start, world, wait }) => {
    const members = (await start()).slice(0, 3)
    for (const { sql } of members) await sql.execute('SELECT 1')
    await members[0].sql.executeMultiple(COUNTER)
    const { sql, network } = members.find((pod) => !pod.sql.group.isLeader)
    await commit(sql, INCREMENT)
    world.partition(network)
    async function failureAfter(ms) {
      await wait(ms)
      const calledAt = world.now
      const { code } = await commit(sql, INCREMENT).catch((error) => error)
      return [code === 'SQLITE_BUSY', Math.round((world.now - calledAt) / 1_000)]
    }
    const delays = [0, 50, 2_000, 9_000]
    expect(await Promise.all(delays.map(failureAfter))).toEqual(delays.map(() => [false, 15]))
  }, SHARING))
