import { join } from 'node:path'
import { format } from 'node:util'
import { expect, it, vi } from 'vitest'
import { files, read, root } from './workspace.ts'

it.each(files('tools/test/released/*/*.txt'))('a released program prints what it did: %s', async (output) => {
  const printed: string[] = []
  const log = vi.spyOn(console, 'log').mockImplementation((...args) => void printed.push(format(...args)))
  await import(join(root, output.replace(/txt$/, 'ts')))
  log.mockRestore()
  expect(`${printed.join('\n')}\n`).toBe(read(output))
})
