import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ScriptRunner } from './runner.ts'

// With RAFT_REWRITE=1, the scripts are rewritten with their current output, so that the diff can be reviewed.
const isRewriting = process.env['RAFT_REWRITE'] === '1'
const scripts = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.txt'))

test.each(scripts)('%s', { tags: ['slow'] }, (name) => {
  const path = join(import.meta.dirname, name)
  const expected = readFileSync(path, 'utf8')
  const actual = play(name, expected)
  if (isRewriting) writeFileSync(path, actual)
  else expect(actual).toBe(expected)
})

test('there are at least forty scripts', () => {
  expect(scripts.length).toBeGreaterThanOrEqual(40)
})

/** Returns the script with the current output of its commands. Comments and blank lines are kept. */
function play(name: string, script: string): string {
  const runner = new ScriptRunner(name)
  const out: string[] = []
  let said: string[] = []
  let isOutput = false
  for (const line of script.replace(/\n+$/, '').split('\n')) {
    if (isOutput && line !== '') continue
    if (line === '----') {
      out.push(line, ...(said.length === 0 ? ['ok'] : said))
      said = []
      isOutput = true
      continue
    }
    isOutput = false
    out.push(line)
    if (line !== '' && !line.startsWith('#')) said.push(...runner.run(line))
  }
  return `${out.join('\n')}\n`
}
