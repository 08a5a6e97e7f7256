import { expect, it } from 'vitest'
import { stripMarks, fileOffset, SECTOR_MARK, insertMarks } from '../../src/storage/wal/sectors.ts'

it('stripMarks reverses insertMarks for any range, and leaves its input unchanged', () => {
  for (const from of [0, 1, 255, 510, 511, 512, 1_021, 1_022, 5_000]) {
    for (const length of [1, 2, 510, 511, 512, 513, 1_022, 3_000]) {
      const log = Buffer.from(Array.from({ length }, (_, i) => (from + i) % 251))
      const block = Buffer.alloc(fileOffset(from + length) - fileOffset(from))
      log.copy(block, block.length - length)
      insertMarks(block, block.length - length, from)
      for (let at = 0; at < block.length; at++) if ((fileOffset(from) + at) % 512 === 511) expect(block[at]).toBe(SECTOR_MARK)
      const before = Buffer.from(block)
      const { bytes, marks } = stripMarks(block, fileOffset(from))
      expect(bytes.equals(log), `${length} bytes from ${from}`).toBe(true)
      expect(marks).toEqual(new Uint8Array(block.length - length).fill(SECTOR_MARK))
      expect(block.equals(before)).toBe(true)
    }
  }
})
