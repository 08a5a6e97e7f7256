import { silentLogger } from '@mosaik/core'
import { expect, it } from 'vitest'
import { withMonitor } from '../../src/connect.ts'
import { SqlRestores } from '../../src/data/backup/restore-sql.ts'
import { loadRestoring } from '../../../../packages/sqlite/src/internal/index.ts'
import { simulate, sqlMember } from '../commands/simulated.ts'

it('a restore of SQLite needs free room of twice the file on each member', { tags: ['slow'] }, async () => {
  await loadRestoring()
  await import('@mosaik/sqlite')
  await simulate(async (scene, world) => {
    world.disk('ann').shape({ size: 2 ** 30 })
    await sqlMember(scene, world)
    const { signal } = new AbortController()
    const network = await scene.node('command')
    await network.discovery.catalog.until(({ size }) => size > 0)
    using client = withMonitor(network, silentLogger)
    const { nodes } = await client.monitor.refresh({ signal })
    const [{ free }] = nodes.flatMap(({ report }) => report.disks)
    const check = async (bytes) => {
      await using restores = new SqlRestores(client, { only: [], exclude: [], groupSecrets: ['sesame'], replace: true, signal })
      await restores.check([{ path: '', bytes, saved: undefined }])
    }
    await check(0.49 * free)
    await expect(check(0.51 * free)).rejects.toMatchObject({
      code: 'ERR_FULL',
      message: expect.stringMatching(/^nothing was changed, since ann has/),
    })
  })
})
