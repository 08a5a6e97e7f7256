import { join } from 'node:path'
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { ProcessGroup } from '../../../raft/test/process/processes.ts'

const ENDLESS = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) UPDATE t SET v = (SELECT max(i) FROM n)'
vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })

it('an endless write hangs the leader alone, and its restart cures that', async () => {
  const group = new ProcessGroup({ program: join(import.meta.dirname, 'replica.ts'), listen: LOOPBACK.tls })
  const { members } = group
  onTestFinished(() => group[Symbol.asyncDispose]())
  onTestFailed(() => console.error(members.map((member) => member.child.recentOutput()).join('\n\n')))
  const written = []
  async function writeOn(some) {
    for (const member of some) expect(await member.execute(`INSERT INTO t VALUES (${written.push(`${written.length + 1}`)})`)).toBe('done')
  }

  for (let i = 0; i < 3; i++) await group.add()
  await writeOn(members)
  const leader = await group.leaderOf(members)
  const others = members.filter((member) => member !== leader)
  const endless = leader.execute(ENDLESS)
  await vi.waitUntil(async () => (await others[0].state()).leader !== leader.id, { timeout: 30_000 * TIME_FACTOR, interval: 200 })
  await writeOn(others)

  await leader.kill()
  expect(await endless).toBe('gone')
  await group.launch(members.indexOf(leader))
  await writeOn(members)
  expect(await group.lines()).toEqual([written, written, written])
})
