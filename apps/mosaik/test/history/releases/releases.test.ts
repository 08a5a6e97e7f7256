// @module-tag slow
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { cbor } from '@mosaik/core'
import { unpackItems } from '@mosaik/collections/internal'
import { systemClock, systemDisk } from '@mosaik/core/system'
import { expect, it } from 'vitest'
import { findWrites } from '../../../src/data/history/driver/find-writes.ts'
import { createLedger } from '../machines.ts'
import { keysIn } from '../shop.ts'
import { openHistory, stateAt } from '../simulated.ts'

const versions = readdirSync(import.meta.dirname).filter((name) => /^\d/.test(name))

it.each(versions)('replays the directory of %s', async (version) => {
  const history = await openHistory(systemDisk, { directory: join(import.meta.dirname, version) })
  const contentsAt = async (time) => {
    const state = await stateAt(history, time, { clock: systemClock, machineNamed: createLedger })
    const [[, total]] = unpackItems(state.groups[0].items)
    return [keysIn(state), state.entries('tags').length, state.column('SELECT item FROM orders'), cbor().decode(total)]
  }
  const [{ before }] = await Array.fromAsync(findWrites(history, 'DELETE FROM orders', -Infinity, Infinity))
  expect(await contentsAt(before - 2_000)).toEqual([['hat', 'scarf'], 2, ['hat', 'scarf'], 8])
  expect(await contentsAt('latest')).toEqual([[], 0, [], 0])
})
