import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
import fc from 'fast-check'
import { afterAll, afterEach } from 'vitest'

// Every run checks the same cases of each property. The campaign sets `FC_SEED` to check others.
fc.configureGlobal({ seed: Number(process.env['FC_SEED'] ?? 1) })

// What a file of tests starts is found by the names of networks there, and by nothing else on this machine. Made when it is needed.
const directory = join(tmpdir(), `mosaik-test-${randomUUID()}`)
process.env['MOSAIK_MACHINE_DIR'] = directory
afterAll(() => rmSync(directory, { recursive: true, force: true }))

// A test that prints is a test that has something to say: let it fail and say it.
const strays: string[] = []
for (const name of ['debug', 'error', 'info', 'log', 'warn'] as const) {
  console[name] = (...args: unknown[]) => void strays.push(`console.${name}: ${format(...args)}`)
}

afterEach(() => {
  const printed = strays.splice(0)
  if (printed.length > 0) throw new Error(`printed by the test or by what it tests:\n${printed.join('\n')}`)
})
