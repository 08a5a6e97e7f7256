import { crc32 } from 'node:zlib'
import { canonical, decodeCanonical } from '@mosaik/core'
import { simDisk, type SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import { encodeStoredRecord, parseStoredRecord, TAG } from '../../src/storage/wal/record.ts'

const SEGMENT = '/log/log-0000000001.seg'
const SNAPSHOT = '/log/snapshot-0000000001.snap'
const hardState = new Uint8Array([1, 2, 3])

/** Creates a killed store with a snapshot, hard state, and an entry filled with this byte. */
async function stored(fill: number): Promise<SimDisk> {
  const disk = simDisk({ seed: fill })
  const store = fileLog('/log', { disk: disk.mount() })
  await store.open()
  const entries = [{ index: 1, term: 1, bytes: new Uint8Array(4_096).fill(fill) }]
  await store.saveSnapshot({ at: { index: 0, term: 0 }, chunks: [new Uint8Array(4_096).fill(fill)] }, { hardState, entries })
  disk.killAll()
  return disk
}

const filesOf = (disk: SimDisk): string[] => disk.paths().map((path) => Buffer.from(disk.read(path)).toString('base64'))

/** Changes a file as a later version would have written it. */
function change(disk: SimDisk, path: string, how: (bytes: Buffer) => Uint8Array | void): void {
  const bytes = Buffer.from(disk.read(path))
  disk.put(path, how(bytes) ?? bytes)
}

function nextFormat(bytes: Buffer): void {
  bytes.writeUInt32BE(3, 4)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 12)), 12)
}

function otherKind(bytes: Buffer): void {
  const record = encodeStoredRecord(TAG.hardState, hardState)
  const at = bytes.indexOf(record)
  expect(at).toBeGreaterThan(0)
  encodeStoredRecord(27, hardState).copy(bytes, at)
}

/** Rewrites the head of a snapshot with these fields changed. */
const headWith =
  (fields: object) =>
  (bytes: Buffer): Uint8Array => {
    const head = parseStoredRecord(bytes, 0)
    const body = canonical({ ...(decodeCanonical(head?.body as Buffer) as object), ...fields })
    return Buffer.concat([encodeStoredRecord(TAG.snapshotHead, body), bytes.subarray((head?.at as number) + (head?.body.length as number))])
  }

const changes: readonly (readonly [string, string, (bytes: Buffer) => Uint8Array | void])[] = [
  ['a segment of the next format', SEGMENT, nextFormat],
  ['a record of another kind', SEGMENT, otherKind],
  ['a snapshot of the next format', SNAPSHOT, headWith({ format: 2 })],
  ['a snapshot with another field', SNAPSHOT, headWith({ more: 1 })],
]

it.each(changes)('%s is reported as written by a later version, and is left unchanged', async (_name, path, how) => {
  for (const fill of [0, 1]) {
    const disk = await stored(fill)
    change(disk, path, how)
    const before = filesOf(disk)
    const refused = { code: 'ERR_STORAGE', message: expect.stringMatching(/was written by a later version.*the data is intact/) as string }
    await expect(fileLog('/log', { disk: disk.mount() }).open()).rejects.toMatchObject(refused)
    expect(filesOf(disk)).toEqual(before)
  }
})

it('a damaged format number is not taken for a later version', async () => {
  for (let bit = 0; bit < 32; bit++) {
    const disk = await stored(0)
    change(disk, SEGMENT, (bytes) => void bytes.writeUInt32BE((2 ^ (1 << bit)) >>> 0, 4))
    await expect(fileLog('/log', { disk: disk.mount() }).open()).rejects.toThrow(
      /is corrupt at byte 0: .*Never restore the directory from a backup/,
    )
  }
})
