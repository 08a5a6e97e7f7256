import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from './workspace.ts'

/**
 * Builds `@mosaik/libp2p` before the tests. Tests and their child processes load the bundle, as users do, which is
 * quicker than loading its thousand modules.
 */
export function setup(): void {
  const cwd = join(root, 'packages/libp2p')
  execFileSync(process.execPath, ['node_modules/rolldown/bin/cli.mjs', '--config', 'rolldown.config.ts'], { cwd, stdio: 'pipe' })
}
