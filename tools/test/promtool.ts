import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './workspace.ts'

const PROMTOOL = join(root, 'node_modules/.cache/promtool/promtool')

/** The argument for `canRun`: a message if promtool is missing, and otherwise undefined. */
export const missingPromtool: string | undefined = existsSync(PROMTOOL) ? undefined : 'promtool is missing; run tools/system-packages.sh'

/** Runs promtool in the root of the repository. Returns its output if it fails, and `undefined` if it succeeds. */
export function promtoolProblems(words: readonly string[], input = ''): string | undefined {
  const { status, stdout, stderr, error } = spawnSync(PROMTOOL, words, { cwd: root, input, encoding: 'utf8' })
  return status === 0 ? undefined : (error?.message ?? `${stdout}${stderr}`)
}
