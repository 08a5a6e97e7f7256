import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import config from '../../vitest.workspace.ts'
import { PARTS, textOf } from '../campaign/parts.ts'
import { withSlowTests } from './tiers.ts'
import { files, manifest, read } from './workspace.ts'

const scripts = manifest('.').scripts ?? {}
const projects = (config.test?.projects ?? []) as { test: { name: string; include: string[] } }[]

/** Returns the files that a command runs. A file that two of its projects include is listed twice. */
function filesOf(command = ''): string[] {
  const names = Array.from(command.matchAll(/--project (\S+)/g), ([, name]) => name)
  return projects.filter(({ test }) => names.includes(test.name)).flatMap(({ test }) => test.include)
}

const matching = (paths: readonly string[], pattern: RegExp) => paths.filter((path) => pattern.test(read(path)))
const others = (paths: readonly string[]) => paths.filter((path) => path !== 'tools/test/tiers.test.ts')

describe('the tiers', () => {
  const tests = files('**/*.{test,spec}.{ts,tsx,mts,js,mjs}')

  it('run every test file exactly once', () => {
    const suites = textOf(PARTS.find(({ name }) => name === 'suites')!.command(0, 0))
    expect([scripts['test:slow'], scripts['test:system'], suites].flatMap(filesOf).toSorted()).toEqual(tests)
  })

  it('run every test of the first files either in `pnpm test` or in `pnpm test:slow`', () => {
    const filterOf = (command) => /--tags-filter=(\S+)/.exec(command)?.[1]
    expect(['test', 'test:slow', 'test:system'].map((name) => filterOf(scripts[name]))).toEqual(['!slow', 'slow', undefined])
    const [quick, slow] = [filesOf(scripts['test']), filesOf(scripts['test:slow'])]
    expect(slow.filter((path) => !quick.includes(path) && !read(path).includes('@module-tag slow'))).toEqual([])
    // `pnpm test:slow` finds its files by their text, so a tag in another form would run nowhere.
    const sources = others(files('**/test/**/*.ts', 'examples/*.test.ts')).filter((path) => path !== 'tools/test/tiers.ts')
    expect(matching(sources, /\btags:[^\n]*['"`]slow['"`]|@module-tag/).toSorted()).toEqual(withSlowTests(others(slow)).toSorted())
  })

  it('keep sockets and processes out of the deterministic tests', () => {
    const deterministic = others(filesOf(scripts['test:slow']).filter((path) => !path.endsWith('.smoke.test.ts')))
    const sockets = /^import (?!type).* from 'node:(?:child_process|dgram|https?|net|worker_threads)'|test\/terminal\.ts'/m
    expect(matching(deterministic, sockets), 'name these files *.net.test.ts or *.process.test.ts').toEqual([])
  })

  it('leave upper bounds on real time to the campaign', () => {
    const bound = /(?<!CHECKS_LATENCY\) )expect\(.*(?:(?:performance|Date)\.now\(\) -|cpuUsage).*toBeLessThan|toBeLessThan.*TIME_FACTOR/
    expect(matching(others(tests), bound), 'use latencyBound()').toEqual([])
  })

  it('scale every timeout of a test', () => {
    const literal = /^ {0,4}\}, \d+_\d{3}[\d_]*\)$|, \{ timeout: [\d_]+ \}, (?:async )?\(/m
    expect(matching(others(tests), literal), 'use the default timeout, or multiply by TIME_FACTOR').toEqual([])
  })

  it('skip a test only through canRun(), which fails in CI', () => {
    const sources = others(files('**/test/**/*.ts', 'examples/*.test.ts'))
    expect(matching(sources, /\b(?:it|test|describe)\.(?:skipIf\(|fails\(|runIf\((?!\s*canRun))/)).toEqual([])
  })

  it('seed their property tests', async () => {
    expect(await fc.sample(fc.string(), 20)).toEqual(await fc.sample(fc.string(), 20))
  })

  it('are run by CI with the static checks, except the campaign', () => {
    const steps = Array.from(read('.ci/run').matchAll(/^ *step .* pnpm@12 (?:run )?(\S+)(?:$| &)/gm), ([, script]) => script)
    expect(steps).toEqual(['test', 'test:slow', 'format:check', 'lint', 'typecheck', 'docs', 'test:system'])
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining(steps))
    const jobs = Array.from(read('.github/workflows/ci.yml').matchAll(/^ +- scripts: (.+)$/gm), ([, names]) => names.split(' '))
    expect(new Set(jobs.flat())).toEqual(new Set(steps))
  })
})
