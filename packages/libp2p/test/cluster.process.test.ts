import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { canRun } from '../../../tools/test/prerequisite.ts'
import { TIME_FACTOR } from '../../../tools/test/time.ts'

const TITLE = 'a worker of node:cluster asks the primary for no socket'
const SETUP =
  'ip link set lo up && ip link add v0 type veth peer name v1 && ip address add 10.0.0.1/24 dev v0 && ip link set v0 up && ip link set v1 up'
const missing = spawnSync('unshare', ['-rn', 'sh', '-c', SETUP]).status === 0 ? undefined : 'unshare and ip cannot make a network namespace'

it.runIf(canRun(TITLE, missing))(TITLE, { timeout: 30_000 * TIME_FACTOR }, () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
  const program = [process.execPath, '--conditions=@mosaik/source', join(import.meta.dirname, 'support/in-cluster.ts')]
  const args = ['-rn', 'sh', '-c', `${SETUP} && exec "$@"`, 'sh', ...program, join(directory.path, 'socket')]
  expect(execFileSync('unshare', args, { encoding: 'utf8', timeout: 30_000 * TIME_FACTOR })).toBe('[]\n')
})
