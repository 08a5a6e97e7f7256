import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
import fc from 'fast-check'
import { afterAll, afterEach } from 'vitest'

// Every run checks the same cases of each property. The campaign sets `FC_SEED` to check others.
fc.configureGlobal({ seed: Number(process.env['FC_SEED'] ?? 1) })

// Each test file has its own directory for `zeroConfig: 'machine'`, so its nodes find each other and no other process.
// The directory is created on demand.
const directory = join(tmpdir(), `mosaik-test-${randomUUID()}`)
process.env['MOSAIK_MACHINE_DIR'] = directory
afterAll(() => rmSync(directory, { recursive: true, force: true }))

// A test fails if it, or the code that it tests, writes to the console.
const strays: string[] = []
for (const name of ['debug', 'error', 'info', 'log', 'warn'] as const) {
  console[name] = (...args: unknown[]) => void strays.push(`console.${name}: ${format(...args)}`)
}

afterEach(() => {
  const printed = strays.splice(0)
  if (printed.length > 0) throw new Error(`the test or the code under test wrote to the console:\n${printed.join('\n')}`)
})
