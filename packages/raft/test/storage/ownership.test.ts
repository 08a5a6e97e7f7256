import { simDisk, type SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import type { OpenOptions } from '../../src/storage/types.ts'

const mine: OpenOptions = { owner: 'me', group: 'orders' }
const filesOf = (disk: SimDisk): unknown[] => disk.paths().map((path) => [path, Buffer.from(disk.read(path)).toString('base64')])

/**
 * Creates a crashed store: either with a torn write (`append`), or with an ended lineage whose files have not been
 * moved yet (`succeed`).
 */
async function left(call: number, work: 'append' | 'succeed'): Promise<SimDisk> {
  const disk = simDisk({ seed: `${work} ${call}` })
  const store = fileLog('/log', { disk: disk.mount() })
  await store.open(mine)
  await store.append([{ index: 1, term: 1, bytes: new Uint8Array(3_000).fill(1) }])
  disk.plan({ call, cut: true })
  if (work === 'append') await store.append([{ index: 2, term: 1, bytes: new Uint8Array(3_000).fill(2) }]).catch(() => {})
  else await store.succeed?.({ at: { index: 7, term: 2 }, chunks: [] }, { name: 'next', hardState: new Uint8Array(1) }).catch(() => {})
  return disk
}

it.each([
  ['another group', { owner: 'me', group: 'users' }, /belongs to group orders, not to users\. Use a separate directory for each group/],
  ['another peer', { owner: 'you', group: 'orders' }, /belongs to me, not to you\. Start this node with the secretKey/],
] as const)('%s is refused, and changes nothing, whatever a crash has left', { tags: ['slow'] }, async (_name, whose, message) => {
  for (const work of ['append', 'succeed'] as const) {
    for (let call = 1; call <= 14; call++) {
      const disk = await left(call, work)
      disk.plan(undefined)
      disk.cutPower()
      const before = filesOf(disk)
      await expect(fileLog('/log', { disk: disk.mount() }).open(whose), `${work} ${call}`).rejects.toMatchObject({
        code: 'ERR_STORAGE',
        message: expect.stringMatching(message) as string,
      })
      expect(filesOf(disk), `${work} ${call}`).toEqual(before)
      const owner = fileLog('/log', { disk: disk.mount() })
      await owner.open(mine)
      expect([1, 2, 7]).toContain(owner.last.index)
      await owner.close()
    }
  }
})
