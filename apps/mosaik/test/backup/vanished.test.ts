// @module-tag slow
import { defineMap, defineWorkQueue } from '@mosaik/node'
import { expect, it, vi } from 'vitest'
import { PeerBond } from '../../../../packages/raft/src/bond/driver/bond.ts'
import { inWorld } from './rig.ts'

it('ends before its first write if the replicas of a database vanish after the checks', () =>
  inWorld(async ({ node, save, restore, world }) => {
    const network = await node()
    await network.database('shop').writer(defineMap('stock')).set('bolts', 1)
    await expect(restore(await save(), { onAge: () => world.crash(network) })).rejects.toMatchObject({
      code: 'ERR_INTERRUPTED',
      message: expect.stringMatching(/^nothing was restored, since .* no replica has responded within 60 s/),
    })
  }))

it.each([
  ['map', defineMap('stock'), (handle, value) => handle.set('bolts', value)],
  ['jobs', defineWorkQueue('stock'), (handle, data) => handle.add(data)],
])('says what is restored if the replicas of the %s vanish while it verifies its writes', (kind, definition, write) =>
  inWorld(async ({ node, save, restore, world }) => {
    const network = await node()
    const handle = network.collections.writer(definition)
    await write(handle, 'saved')
    const backup = await save()
    await write(handle, 'later')
    // After the restore's last write, its own replica gets no further entry, so it waits for the version of the copy that it verifies.
    using send = vi.spyOn(PeerBond.prototype, 'send')
    const onProgress = (): void => {
      send.mockReturnValue(false)
      void write(handle, 'meanwhile')
      world.clock.after(1_000, () => world.crash(network))
    }
    await expect(restore(backup, { onProgress })).rejects.toMatchObject({
      code: 'ERR_INTERRUPTED',
      message: `0 of 1 collection restored, and ${kind} stock may be partly restored: no replica has responded within 60 s. Repeat the restore with --replace`,
    })
  }),
)
