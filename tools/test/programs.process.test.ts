import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { expect, it, vi } from 'vitest'
import { TIME_FACTOR } from './time.ts'
import { exampleOf, hasTestOfItsOwn, linkedPrograms, programs } from './markdown.ts'
import type { Block } from './markdown.ts'
import { root } from './workspace.ts'

// Each program is a process that loads all sources, and then mostly waits.
vi.setConfig({ maxConcurrency: 2, testTimeout: 120_000 * TIME_FACTOR })

/** Programs that run until they are stopped, each with the output after which the test stops it. */
const UNTIL: Readonly<Record<string, RegExp>> = { 'packages/cli/README.md': /others can join with/ }

const here = [...programs, ...linkedPrograms].filter((block) => !hasTestOfItsOwn(block))

it.concurrent.each(here.map((block) => [block.at, block] as const))(
  '%s runs, ends by itself, and prints what it says',
  async (_, block) => {
    const { stdout, ...ended } = await run(block)
    expect(ended).toEqual({ code: 0, signal: null, stderr: '' })
    if (block.output !== undefined) return expect(stdout).toEqual(block.output.includes('…') ? likeness(block.output) : block.output)
    const lines = stdout.split('\n').filter(Boolean)
    for (const said of promised(block.code)) {
      while (lines.length > 0 && !said.startsWith(lines[0] ?? '')) lines.shift()
      expect(lines.shift(), `${said}\nin what it printed:\n${stdout}`).toBeDefined()
    }
  },
)

async function run(block: Block) {
  const example = exampleOf(block)
  const program = example === undefined ? ['--input-type=module-typescript', '--eval', block.code] : [join(root, example)]
  // Programs that run at the same time and share a network name must not find each other.
  using machine = mkdtempDisposableSync(join(tmpdir(), 'mosaik-program-'))
  const child = spawn(process.execPath, ['--conditions=@mosaik/source', ...program], {
    cwd: join(root, placeOf(block)),
    env: { ...process.env, FORCE_COLOR: undefined, MOSAIK_MACHINE_DIR: machine.path },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: 60_000 * TIME_FACTOR,
    killSignal: 'SIGKILL',
  })
  const until = UNTIL[block.page]
  if (until !== undefined) createInterface(child.stdout).on('line', (line) => until.test(line) && child.kill('SIGTERM'))
  const [stdout, stderr, [code, signal]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
  return { stdout, stderr, code: code as number | null, signal: signal as string | null }
}

/**
 * Returns the directory in which a block's imports resolve: the package that its page belongs to, or the root if the
 * block imports `@mosaik/node`.
 */
function placeOf({ page, code }: Block): string {
  return code.includes("'@mosaik/node'") ? '.' : (/^(?:packages|apps)\/[^/]+/.exec(page)?.[0] ?? '.')
}

/** Returns a matcher for exactly `output`, where `…` matches any text within a line. */
function likeness(output: string): unknown {
  return expect.stringMatching(`^${RegExp.escape(output).replaceAll('…', '.*')}$`)
}

/**
 * Returns the comments after `console.log(…)` statements that are a line of their own or the body of a loop. Each such
 * comment begins with the statement's output.
 */
function promised(code: string): readonly string[] {
  return Array.from(code.matchAll(/^(?:for .*\) )?console\.log\(.*\) \/\/ (.*)$/gm), ([, said = '']) => said)
}
