import { execFileSync, spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { canRun } from '../../../../../tools/test/prerequisite.ts'
import { sized, TIME_FACTOR } from '../../../../../tools/test/time.ts'

const UNSHARE = ['--user', '--map-root-user', '--mount']
const canMount = spawnSync('unshare', [...UNSHARE, 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).status === 0

function run(...words) {
  const options = { cwd: import.meta.dirname, encoding: 'utf8', timeout: 25_000 * TIME_FACTOR }
  return JSON.parse(execFileSync('unshare', [...UNSHARE, process.execPath, '--conditions=@mosaik/source', ...words], options))
}

describe.runIf(canRun('small volumes', canMount ? undefined : 'unshare cannot mount a tmpfs'))('on small volumes', () => {
  it('an oversized write fails only its call, while a replica is down', () => {
    const { outcomes, logged } = run('oversized.ts')
    const { 'index that fits': fitting, ...oversized } = outcomes
    expect(logged.filter((line) => line.includes('the store has failed'))).toEqual([])
    expect(Object.entries(oversized).filter(([, outcome]) => outcome !== 'SQLITE_FULL, then ok')).toEqual([])
    expect([Object.keys(oversized).length, fitting]).toEqual([8, 'ok, then ok'])
  })

  // In CI, level-6/room-kills.long.test.ts kills members whose volumes are full.
  it.each(Array.from({ length: sized(1, 20) }, (_, i) => i + 1))(
    'kills lose no write, and store no refused one: seed %d',
    { tags: ['campaign'] },
    (seed) => {
      const { last, outcomes, stored, logged } = run('kills.ts', `${seed}`)
      const idsWith = (wanted) => outcomes.filter(([, outcome]) => outcome === wanted).map(([id]) => id)
      expect(last).toBe('ok')
      expect(Math.min(idsWith('ok').length, idsWith('SQLITE_FULL').length)).toBeGreaterThan(0)
      for (const ids of stored) {
        expect(ids).toEqual(expect.arrayContaining(idsWith('ok')))
        expect(idsWith('SQLITE_FULL').filter((id) => ids.includes(id))).toEqual([])
      }
      expect(logged.filter((line) => /differs from|is damaged/.test(line))).toEqual([])
    },
  )
})
