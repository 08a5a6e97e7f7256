import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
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
  const lines = read('.ci/run').matchAll(/^ *step .* pnpm@12 (?:run )?(?!install)(?<script>\S+)(?<flags>.*)$/gm)
  const steps = Array.from(lines, ({ groups }) => groups)
  const jobs = parse(read('.github/workflows/ci.yml')).jobs.check.strategy.matrix.include

  it('run every test file exactly once', () => {
    const suites = textOf(PARTS.find(({ name }) => name === 'suites')!.command(0, 0))
    expect([scripts['test:slow'], scripts['test:long'], scripts['test:system'], suites].flatMap(filesOf).toSorted()).toEqual(tests)
  })

  it('run every test of the first files either in `pnpm test` or in `pnpm test:slow`', () => {
    const filterOf = (command) => /--tags-filter=(\S+)/.exec(command)?.[1]
    const filters = ['test', 'test:slow', 'test:long', 'test:system'].map((name) => filterOf(scripts[name]))
    expect(filters).toEqual(['!slow', 'slow', undefined, undefined])
    const [quick, slow] = [filesOf(scripts['test']), filesOf(scripts['test:slow'])]
    expect(slow.filter((path) => !quick.includes(path) && !read(path).includes('@module-tag slow'))).toEqual([])
    // `pnpm test:slow` finds its files by their text, so a tag in another form would run nowhere.
    const sources = others(files('**/test/**/*.ts', 'examples/*.test.ts')).filter((path) => path !== 'tools/test/tiers.ts')
    expect(matching(sources, /\btags:[^\n]*['"`]slow['"`]|@module-tag(?! campaign\b)/).toSorted()).toEqual(
      withSlowTests(others(slow)).toSorted(),
    )
  })

  it('keep sockets and processes out of the deterministic tests', () => {
    const deterministic = others(
      [scripts['test:slow'], scripts['test:long']].flatMap(filesOf).filter((path) => !path.endsWith('.smoke.test.ts')),
    )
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
    const names = new Set(steps.map(({ script }) => script))
    expect(names).toEqual(new Set(['test', 'test:slow', 'test:long', 'test:system', 'format:check', 'lint', 'typecheck', 'docs']))
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining([...names]))
    expect(new Set(jobs.flatMap((job) => job.scripts.split(' ')))).toEqual(names)
  })

  it.each(['test', 'test:slow', 'test:long', 'test:system'])('run each part of `pnpm %s` once, where CI splits it', (name) => {
    const all = Array.from(scripts[name].matchAll(/--project (\S+)/g), ([, project]) => project)
    const parts = steps.filter(({ script }) => script === name)
    const run = parts.flatMap(({ flags }) => all.filter((project) => !flags.split(' ').includes(`--project=!${project}`)))
    expect([new Set(run), run.length]).toEqual([new Set(all), all.length])

    const shards = jobs.filter((job) => job.scripts === name).map(({ flags = '--shard=1/1' }) => flags)
    expect(shards).toEqual(shards.map((_, i) => `--shard=${i + 1}/${shards.length}`))
  })
})
