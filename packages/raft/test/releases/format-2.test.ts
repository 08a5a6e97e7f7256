import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { simDisk } from '@mosaik/core/testing'
import { describe, expect, it } from 'vitest'
import { show } from '../storage/format-1/show.ts'
import { nextPlace, putFiles, STORES } from './format-2/stores.ts'
import type { StoredGroup } from './format-2/stores.ts'
import { KINDS } from './kinds.ts'
import { current } from './mixed.ts'
import { play } from './upgrade.ts'

const stores = JSON.parse(readFileSync(STORES, 'utf8')) as Record<string, StoredGroup & { digests: string[] }>

describe.each(Object.entries(stores))('stores of 0.2.0 with %s', (name, { kind, members, lines, digests }) => {
  it('this version reads what that release reads', async () => {
    const read = async (files: StoredGroup['members'][number]) => {
      const disk = simDisk({ seed: name })
      putFiles(disk, files)
      await using store = current.fileLog('/log', { disk: disk.mount() })
      await store.open()
      const ended = await Promise.all(((await store.ended?.()) ?? []).map((log) => log.entries(log.first, log.last.index)))
      return { ...(await show(store)), ended: ended.flat().map(({ index, bytes }) => `${index} ${Buffer.from(bytes).toString('hex')}`) }
    }
    for (const [i, files] of members.entries()) {
      const found = await read(files)
      expect(hash('sha256', JSON.stringify(found))).toBe(digests[i])
      expect(found.snapshot?.chunks.length).toBeGreaterThan(0)
      if (i === 0) expect(found.last[0]).toBeGreaterThan(found.snapshot?.at[0] as number)
      else expect(found.ended.length).toBeGreaterThan(40)
    }
  })

  it('members of this version continue with all lines, also after a restart', () =>
    play(name, 'disk', KINDS[kind], async (group) => {
      for (const files of members) {
        const place = await nextPlace(group)
        putFiles(place.disk, files)
        await group.start(place, current)
      }
      for (const _ of ['upgraded', 'restarted']) {
        await group.until('complete', () => group.runs.every((run) => run.lines().length >= lines.length))
        for (const run of group.runs) await run.remove('absent')
        await group.settled()
        for (const run of group.runs) expect(run.lines()).toEqual(lines)
        for (const place of group.places) await group.replace(place, current, 'killed')
      }
    }))
})
