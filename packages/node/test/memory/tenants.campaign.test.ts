import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

it.each(['map', 'set', 'priority-queue', 'work-queue', 'topic'])(
  'a node with a %s for each tenant refuses writes before its heap is full',
  async (kind) => {
    const flags = ['--conditions=@mosaik/source', '--max-old-space-size=256']
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, join(import.meta.dirname, 'tenants.ts'), kind])
    expect(stdout).toBe('ERR_FULL\n')
  },
  240_000,
)
