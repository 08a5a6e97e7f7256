import { readFileSync } from 'node:fs'
import { simDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import { TAG } from '../../src/storage/wal/record.ts'

const page = readFileSync(new URL('../../../../docs/protocol/storage.md', import.meta.url), 'utf8')

it('the page shows the bytes of a segment', async () => {
  const disk = simDisk({ seed: 'page' })
  const store = fileLog('/log', { disk: disk.mount() })
  await store.open()
  await store.append([{ index: 1, term: 1, bytes: new Uint8Array([7]) }])
  await store.close()
  const lines = page.match(/^[0-9a-f ]+(?=\| )/gm) ?? []
  expect(lines.join('').replaceAll(' ', '')).toBe(Buffer.from(disk.read('/log/log-0000000001.seg')).toString('hex'))
})

it('the page has every kind of record', () => {
  for (const kind of Object.values(TAG)) expect(page).toMatch(new RegExp(`^\\| ${kind} \\||of kind ${kind} `, 'm'))
})
