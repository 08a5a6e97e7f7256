import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from './workspace.ts'

export const RULES = 'monitoring/alerts.yml'
const PROMTOOL = join(root, 'node_modules/.cache/promtool/promtool')

/** The argument for `canRun`: a message if promtool is missing, and otherwise undefined. */
export const missingPromtool: string | undefined = existsSync(PROMTOOL) ? undefined : 'promtool is missing; run tools/system-packages.sh'

export const PROMETHEUS: string = join(root, 'node_modules/.cache/promtool/prometheus')
export const missingPrometheus: string | undefined = existsSync(PROMETHEUS)
  ? undefined
  : 'Prometheus is missing; run tools/system-packages.sh --campaign'

/** Runs promtool in the root of the repository. Returns its output if it fails, and `undefined` if it succeeds. */
export function promtoolProblems(words: readonly string[], input = ''): string | undefined {
  const { status, stdout, stderr, error } = spawnSync(PROMTOOL, words, { cwd: root, input, encoding: 'utf8' })
  return status === 0 ? undefined : (error?.message ?? `${stdout}${stderr}`)
}

/** Runs promtool's unit tests on the shipped rules, with one sample a minute. */
export function ruleProblems(tests: readonly object[]): string | undefined {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-alerts-'))
  const file = join(directory.path, 'tests.json')
  writeFileSync(file, JSON.stringify({ rule_files: [join(root, RULES)], tests: tests.map((test) => ({ interval: '1m', ...test })) }))
  return promtoolProblems(['test', 'rules', file])
}
