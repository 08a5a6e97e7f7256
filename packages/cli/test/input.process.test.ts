import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { open, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const COUNT_LINES = `
  const { readLines } = await import(${JSON.stringify(new URL('../src/files/index.ts', import.meta.url).href)})
  let count = 0
  try {
    for await (const lines of readLines('-')) count += lines.length
  } catch (error) {
    console.log(error.code)
  }
  console.log(count)`

it.each([
  ['utf8', '201\n'],
  ['latin1', 'ERR_INVALID_RECORD\n0\n'],
])('a file on the standard input is checked to its end before its first line is read: %s', async (encoding, printed) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'input-'))
  const file = join(directory.path, 'lines')
  await writeFile(file, `${`${'x'.repeat(999)}\n`.repeat(200)}é\n`, encoding)
  await using input = await open(file)
  const words = ['--conditions=@mosaik/source', '--input-type=module', '--eval', COUNT_LINES]
  expect(spawnSync(process.execPath, words, { stdio: [input.fd, 'pipe', 'inherit'], encoding: 'utf8' }).stdout).toBe(printed)
})
