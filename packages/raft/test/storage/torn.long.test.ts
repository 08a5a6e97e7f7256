import { simDisk, type SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'

const SECTOR_BYTES = 512
const PATH = '/log/log-0000000001.seg'

/**
 * Creates a killed store whose last frame starts at file offset `from` and holds an entry of zeros. Returns the file
 * before and after that frame.
 */
async function withZeros(from: number, size: number): Promise<{ before: Uint8Array; after: Uint8Array; to: number }> {
  const fill = 100 + from - (await write(100, 0)).to
  const { before, after, to } = await write(fill, size)
  expect(after.findIndex((byte, i) => byte !== before[i])).toBe(from)
  return { before, after, to }
}

/** Writes an entry of `sevens` bytes with the value 7 and then, unless `zeros` is 0, an entry of that many zeros. */
async function write(sevens: number, zeros: number): Promise<{ before: Uint8Array; after: Uint8Array; to: number }> {
  const disk = simDisk({ seed: 'zeros' })
  const store = fileLog('/log', { disk: disk.mount(), segmentBytes: 8192 })
  await store.open()
  await store.append([{ index: 1, term: 1, bytes: new Uint8Array(sevens).fill(7) }])
  const before = disk.read(PATH)
  if (zeros > 0) await store.append([{ index: 2, term: 1, bytes: new Uint8Array(zeros) }])
  disk.killAll()
  const after = disk.read(PATH)
  return { before, after, to: after.findLastIndex((byte) => byte !== 0) + 1 }
}

/** Opens a store with this segment content. Returns the index of its last entry, or the reason why it was rejected. */
async function lastOf(content: Uint8Array): Promise<number | string> {
  const disk: SimDisk = simDisk({ seed: 'damaged' })
  disk.put(PATH, content)
  const store = fileLog('/log', { disk: disk.mount() })
  try {
    await store.open()
  } catch (error) {
    return (error as { code: string }).code
  }
  await store.close()
  await store.open()
  const { index } = store.last
  await store.close()
  return index
}

/** Start offsets for the frame. Its head lies within one sector, or crosses a sector boundary at each possible byte. */
const BEGINS = [300, ...Array.from({ length: 22 }, (_, i) => 490 + i).filter((at) => at !== SECTOR_BYTES - 1)]
/** Entry sizes for which a frame ends in the same sector, in the next one, or several sectors later. */
const SIZES = [10, 400, 1400]

it('one flipped bit in an acknowledged entry of zeros is refused', async () => {
  for (const [i, from] of BEGINS.entries()) {
    const { after, to } = await withZeros(from, SIZES[i % 3] as number)
    for (let bit = from * 8 + (i % 23); bit < to * 8; bit += 23) {
      const damaged = after.slice()
      damaged[bit >> 3] = (damaged[bit >> 3] as number) ^ (1 << (bit & 7))
      expect(await lastOf(damaged), `frame at ${from}, bit ${bit}`).toBe('ERR_STORAGE')
    }
  }
})

it('a torn entry of zeros is removed, whichever of its sectors or whichever prefix survived the power cut', async () => {
  for (const [i, from] of BEGINS.entries()) {
    const { before, after, to } = await withZeros(from, SIZES[i % 3] as number)
    const first = Math.floor(from / SECTOR_BYTES)
    const count = Math.ceil(to / SECTOR_BYTES) - first
    for (let kept = 0; kept < 2 ** count - 1; kept++) {
      const left = before.slice()
      for (let sector = 0; sector < count; sector++) {
        const at = (first + sector) * SECTOR_BYTES
        if (((kept >> sector) & 1) === 1) left.set(after.subarray(at, at + SECTOR_BYTES), at)
      }
      expect(await lastOf(left), `frame at ${from}, sectors ${kept.toString(2)}`).toBe(1)
    }
    for (let end = from + (i % 3); end < to; end += end < from + 60 ? 3 : 97) {
      const left = before.slice()
      left.set(after.subarray(from, end), from)
      expect(await lastOf(left), `frame at ${from}, ${end - from} bytes`).toBe(1)
    }
  }
})

it('an entry that holds a copy of another log is not taken for a part of this one', async () => {
  const other = simDisk({ seed: 'other' })
  const source = fileLog('/log', { disk: other.mount(), segmentBytes: 8192 })
  await source.open({ owner: 'another' })
  for (let index = 1; index <= 9; index++) await source.append([{ index, term: 1, bytes: new Uint8Array(9) }])
  const copy = other.read(PATH).subarray(0, 1500)

  const disk = simDisk({ seed: 'copy' })
  const store = fileLog('/log', { disk: disk.mount(), segmentBytes: 8192 })
  await store.open({ owner: 'me' })
  const end = disk.read(PATH).findLastIndex((byte) => byte !== 0) + 1
  await store.append([{ index: 1, term: 1, bytes: copy }])
  disk.killAll()
  const left = disk.read(PATH)
  left.fill(0, end, SECTOR_BYTES * Math.ceil(end / SECTOR_BYTES)) // The head of the frame never reached the disk.
  expect(await lastOf(left)).toBe(0)
})
