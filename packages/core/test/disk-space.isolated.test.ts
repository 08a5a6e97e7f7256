import { statfs } from 'node:fs/promises'
import { expect, it, vi } from 'vitest'
import { systemDisk } from '../src/system/disk.ts'

vi.mock('node:fs/promises', async (original) => ({ ...(await original<object>()), statfs: vi.fn<typeof statfs>() }))

it('the space of a file system that reports no size is unknown', async () => {
  vi.mocked(statfs).mockResolvedValue({ bsize: 4_096, frsize: 4_096, blocks: 0, bavail: 0 } as never)
  await expect(systemDisk.space?.('.')).rejects.toThrow('reports no size')
})

it.each([{ bsize: 2 ** 20, frsize: 4_096 }, { bsize: 4_096 }])('space is counted in units of 4 KiB with %j', async (sizes) => {
  vi.mocked(statfs).mockResolvedValue({ ...sizes, blocks: 10, bavail: 1 } as never)
  expect(await systemDisk.space?.('.')).toMatchObject({ free: 4_096, size: 40_960 })
})
