import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const run = (debug: string | undefined): string[] => {
  const program = fileURLToPath(new URL('support/log-all.ts', import.meta.url))
  const { DEBUG: _inherited, ...env } = process.env
  const result = spawnSync(process.execPath, ['--conditions=@mosaik/source', program], {
    env: { ...env, ...(debug === undefined ? {} : { DEBUG: debug }) },
    encoding: 'utf8',
  })
  expect([result.status, result.stdout]).toEqual([0, ''])
  return result.stderr.split('\n').filter(Boolean)
}
const namespaces = (debug: string): string[] => run(debug).map((line) => /mosaik\S*/.exec(line)?.[0] ?? line)

test('systemLogger writes warnings and errors in one line each, and what DEBUG selects', () => {
  const loud = ['mosaik:warn a warning', 'mosaik:error an error', 'mosaik:part:warn a warning', 'mosaik:part:error an error']
  expect(run(undefined)).toEqual(loud)
  expect(run('other:*')).toEqual(loud)
  expect(run('-mosaik:*')).toEqual([])
  expect(namespaces('mosaik:*')).toEqual(['mosaik:warn', 'mosaik:error', 'mosaik:part', 'mosaik:part:warn', 'mosaik:part:error'])
  expect(namespaces('mosaik:part,mosaik:part:trace')).toEqual(['mosaik:warn', 'mosaik:error', 'mosaik:part:trace', 'mosaik:part', 'mosaik:part:warn', 'mosaik:part:error']) // prettier-ignore
  expect(namespaces('mosaik*,mosaik*:trace')).toHaveLength(8)
})

test.each(['', 'mosaik:*'])('an exception is logged with its reason and stack, and cannot forge a line (DEBUG=%s)', (DEBUG) => {
  const program = String.raw`
    import { systemLogger } from '@mosaik/core/system'
    const connect = () => new Error('refused\nmosaik:error forged\x1b[2J')
    systemLogger.warn('100%% of %d failed: %o', 3, new AggregateError([connect()]))
    systemLogger.warn('%o', { order: { status: 402 } })`
  const args = ['--conditions=@mosaik/source', '--input-type=module', '--eval', program]
  const { stderr } = spawnSync(process.execPath, args, { cwd: import.meta.dirname, env: { DEBUG }, encoding: 'utf8' })
  expect(stderr.split('\n').filter((line) => /^\S/.test(line))).toEqual([
    expect.stringContaining('100% of 3 failed: AggregateError [refused mosaik:error forged [2J]'),
    expect.stringContaining('{ order: { status: 402 } }'),
  ])
  expect(stderr).toMatch(/^ +at connect /m)
  expect(stderr).not.toContain('\x1b')
})
