/** Writes around the limit of a command, on volumes of different sizes, while members lose their power. */
import { globSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileLog } from '@mosaik/node'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { codeOf, column, withPods } from '../sql/pods.ts'
import { seeded } from './files.ts'

const MIB = 2 ** 20
const VOLUMES = { a: 16 * MIB, b: 20 * MIB, c: 64 * MIB }

/** Returns a disk whose free space is what the member's SQLite files leave of `size`. */
function volumeOf(disk, device, size) {
  let directory
  const realDirectory = (path, onKilled) => {
    const real = disk.realDirectory(path, onKilled)
    if (path.endsWith('/state')) directory = real
    return real
  }
  const files = () => (directory === undefined ? [] : globSync('*', { cwd: directory }))
  const used = () => files().reduce((sum, name) => sum + statSync(join(directory, name)).size, 0)
  return { ...disk, realDirectory, space: () => Promise.resolve({ device, size, free: Math.max(0, size - used()) }) }
}

async function play({ add, world, wait, kill, restart }, draw) {
  const pods = []
  for (const [name, size] of Object.entries(VOLUMES)) {
    const storage = (id) => fileLog(`/data/${id}`, { disk: volumeOf(world.disk(name).mount(), name, size) })
    pods.push(await add(name, { replicas: 3, groups: { storage } }))
  }
  await pods[0].sql.executeMultiple('CREATE TABLE done (id INTEGER PRIMARY KEY); CREATE TABLE pad (v)')
  await wait(3_000)
  const outcomes = []
  let isWriting = true
  async function keepWriting(bytesOf, pauseMs) {
    while (isWriting) {
      const outcome = { id: outcomes.length + 1, bytes: bytesOf() }
      outcomes.push(outcome)
      const script = `INSERT INTO done VALUES (${outcome.id}); INSERT INTO pad VALUES (zeroblob(${outcome.bytes})); DELETE FROM pad`
      // A call on a member that is killed never ends.
      outcome.code = await Promise.race([codeOf(pods[draw(3)].sql.executeMultiple(script)), wait(20_000)])
      await wait(20 + draw(pauseMs))
    }
  }
  const writers = [keepWriting(() => 2 * MIB + draw(4 * MIB), 1_000), keepWriting(() => 0, 300)]
  for (let round = 0; round < 6; round++) {
    await wait(3_000 + draw(4_000))
    const pod = pods[draw(3)]
    kill(pod)
    await wait(draw(9_000))
    await restart(pod)
  }
  isWriting = false
  await Promise.all(writers)
  for (const { network } of pods) await network.ready()
  await pods[0].sql.execute('INSERT INTO done VALUES (0)')

  const idsWith = (code) => outcomes.filter((outcome) => outcome.code === code).map(({ id }) => id)
  expect(outcomes.filter(({ bytes }) => bytes > 0).map(({ code }) => code)).toEqual(expect.arrayContaining(['ok', 'SQLITE_FULL']))
  for (const { sql } of pods) {
    const stored = new Set(await column(sql, 'SELECT id FROM done'))
    expect([sql.group.level, idsWith('ok').filter((id) => !stored.has(id))]).toEqual([7, []])
    expect(idsWith('SQLITE_FULL').filter((id) => stored.has(id))).toEqual([])
  }
}

it.each(Array.from({ length: sized(1, 20) }, (_, i) => i + 1))(
  'with seed %d, no acknowledged write is lost, no refused one is stored, and the group serves again',
  (seed) => withPods((pods) => play(pods, seeded(seed)), {}, seed),
)
