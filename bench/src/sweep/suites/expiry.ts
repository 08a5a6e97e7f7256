import { defineMap, type MapReader } from '@mosaik/node'
import { pause } from '../../pause.ts'
import { entry, fill, folder, key, pick } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { count, reached } from '../work.ts'

export const EXPIRY_SUITES: readonly Suite[] = [{ name: 'map with expiring entries', n: 3_000, of: 'entries', run: expiring }]

const Sessions = defineMap<string, unknown>('sessions')
const SHORT_TTL_MS = 10_000

async function expiring(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { network, db } = await rig.replica()
  const map = db.writer(Sessions)
  await fill(n, entry, (entries) => map.extend(entries, { ttl: '1h' }))
  await reads(sheet, 'before their time', map, n)

  // Nothing removes the expired entries from a copy that has lost its replica, so each read has to skip them.
  const copy = (await rig.client(network)).database('shop').reader(Sessions)
  await copy.when.online()
  await fill(n, entry, (entries) => map.extend(entries, { ttl: SHORT_TTL_MS }))
  await map.set('lasting', 1)
  await reached(() => copy.has('lasting'))
  await network.close()
  await pause(SHORT_TTL_MS)
  await reached(() => copy.size === 1)
  await reads(sheet, 'expired, in a copy that is cut off', copy, n)
}

async function reads(
  sheet: Sheet,
  state: string,
  map: Pick<MapReader<string, unknown>, 'get' | 'keys' | 'range' | 'size'>,
  n: number,
): Promise<void> {
  await sheet.each(`${state}: get`, (i) => map.get(key(pick(i, n))))
  await sheet.each(`${state}: size`, () => map.size)
  await sheet.each(`${state}: range of 20`, (i) => count(map.range({ prefix: folder(pick(i, n)) })))
  await sheet.eachOf(`${state}: keys (scans)`, n, () => count(map.keys()))
}
