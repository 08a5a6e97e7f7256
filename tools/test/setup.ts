import { randomUUID } from 'node:crypto'
import { readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
import * as fc from 'fast-check'
import { afterAll, afterEach } from 'vitest'

// tools/oldest-node.ts sets this variable, so that its run cannot pass on the Node that the workspace pins.
const wanted = process.env['TEST_NODE'] ?? process.versions.node
if (wanted !== process.versions.node) throw new Error(`TEST_NODE is ${wanted}, but this file runs on Node ${process.versions.node}`)

// Every run checks the same cases of each property. The campaign sets `FC_SEED` to check others.
fc.configureGlobal({ seed: Number(process.env['FC_SEED'] ?? 1) })

// Each test file has its own directory for `zeroConfig: 'machine'`, so its nodes find each other and no other process.
// The directory is created on demand.
const directory = join(tmpdir(), `mosaik-test-${randomUUID()}`)
process.env['MOSAIK_MACHINE_DIR'] = directory
afterAll(() => rmSync(directory, { recursive: true, force: true }))

/** Returns the CPU time of this process in seconds. On Linux, it includes the children that have ended. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  const ticks = process.platform === 'linux' ? readFileSync('/proc/self/stat', 'latin1').split(') ').at(-1)!.split(' ').slice(13, 15) : []
  return ticks.reduce((sum, each) => sum + Number(each) / 100, (user + system) / 1e6)
}

const cpuBefore = cpuSeconds()
// oxlint-disable-next-line no-empty-pattern -- Vitest requires a pattern for the fixtures
afterAll(({}, file) => void Object.assign(file.meta, { cpuSeconds: cpuSeconds() - cpuBefore }))

// A test fails if it, or the code that it tests, writes to the console.
const strays: string[] = []
for (const name of ['debug', 'error', 'info', 'log', 'warn'] as const) {
  console[name] = (...args: unknown[]) => void strays.push(`console.${name}: ${format(...args)}`)
}

afterEach(() => {
  const printed = strays.splice(0)
  if (printed.length > 0) throw new Error(`the test or the code under test wrote to the console:\n${printed.join('\n')}`)
})
