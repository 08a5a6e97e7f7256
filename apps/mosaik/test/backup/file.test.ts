import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { gunzipSync, gzipSync } from 'node:zlib'
import { packEntries } from '@mosaik/collections/internal'
import { expect, it } from 'vitest'
import { decodeBackup, encodeBackup, readBackup } from '../../src/data/backup/file.ts'

const page = readFileSync(new URL('../../../../docs/protocol/backup.md', import.meta.url), 'utf8')
const ID = 'ab'.repeat(32)
/** The stored item for the map entry 'ETH' → 1, taken from the protocol page. */
const ITEM = /^[0-9a-f ]{8,}$/m.exec(page)?.[0] ?? ''

/** Builds an uncompressed file as docs/protocol/backup.md describes it. */
function fileOf(items: string, { format = 1, entries = 1 } = {}): Buffer {
  const bytes = Buffer.from(items.replaceAll(' ', ''), 'hex')
  const definition = { options: { version: 2 }, hasSecret: false, validators: 0 }
  const saved = { name: 'prices', kind: 'map', id: ID, group: ID, definition, version: { lineage: ID, index: 7 }, isStale: false, entries }
  const manifest = { createdAt: '2026-01-31T12:00:00.000Z', collections: [{ ...saved, bytes: bytes.length }], missing: [] }
  const body = Buffer.concat([Buffer.from(`mosaik-backup ${format}\n${JSON.stringify(manifest)}\n`), bytes])
  return Buffer.concat([body, createHash('sha256').update(body).digest()])
}

const plain = fileOf(ITEM)

it('stores an entry as the page shows it', () => {
  expect(Buffer.from(packEntries('map', [{ key: 'ETH', value: 1 }])).toString('hex')).toBe(ITEM.replaceAll(' ', ''))
})

it.each([plain, gzipSync(plain), gzipSync(gzipSync(plain))])('reads and writes the documented format (%#)', async (stored) => {
  expect(
    gunzipSync(await buffer(encodeBackup(await readBackup(Readable.from(Array.from(stored, (byte) => Buffer.of(byte))), 'f')))),
  ).toEqual(plain)
})

it('refuses every truncation and every changed byte', async () => {
  for (let at = 0; at < plain.length; at++) {
    const changed = Buffer.from(plain).fill((plain[at] as number) ^ 1, at, at + 1)
    for (const stored of [plain.subarray(0, at), changed])
      await expect(decodeBackup(stored, 'f')).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM' })
  }
})

it.each([
  [gzipSync(plain).subarray(0, -1), 'f is truncated or corrupt'],
  [Buffer.alloc(0), 'f is empty'],
  [Buffer.from('{"key":1,"value":2}\n'), 'a JSON dump of Redis, use the import action'],
  [Buffer.from('REDIS0011\xfa\x09redis-ver'), 'load it into a Redis server'],
  [fileOf(ITEM, { format: 5 }), 'has backup format 5'],
  [fileOf(ITEM, { entries: 2 }), 'has 1 entries, but the manifest declares 2'],
  [fileOf(ITEM + ITEM, { entries: 2 }), 'not in ascending order'],
  [fileOf('00000004 00000002 74455448 01'), 'ends in the middle'],
  [fileOf('00000004 00000001 74455448 ff'), 'truncated or corrupt'],
])('says what is wrong with a file (%#)', (stored, message) => expect(decodeBackup(stored, 'f')).rejects.toThrow(message))

it.each([Buffer.from(page), gzipSync(page).subarray(0, 500)])('refuses another kind of file by its start (%#)', async (start) => {
  async function* source(): AsyncGenerator<Buffer> {
    yield start
    throw new Error('the rest was read')
  }
  await expect(readBackup(source(), 'f')).rejects.toThrow('was not written by')
})
