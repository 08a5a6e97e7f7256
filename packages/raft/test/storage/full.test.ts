import { simDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'

it('a disk too full for preallocation still accepts entries, and the partly preallocated space is released', async () => {
  const disk = simDisk({ seed: 'full' })
  const store = fileLog('/log', { disk: disk.mount() })
  await store.open()
  disk.plan({ call: 2, error: 'ENOSPC' }) // The first disk call creates the segment.
  for (let index = 1; index <= 3; index++) {
    await store.append([{ index, term: 1, bytes: new Uint8Array(100) }])
    expect(disk.read('/log/log-0000000001.seg').length).toBeLessThan(1_000)
  }
  disk.cutPower()
  const again = fileLog('/log', { disk: disk.mount() })
  await again.open()
  expect(again.last.index).toBe(3)
  await again.close()
})
