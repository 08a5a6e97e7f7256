import { builtInMetrics } from '@mosaik/node'
import { expect, it } from 'vitest'
import { files, read } from './workspace.ts'

const names = [...builtInMetrics.keys()]
const matches = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, found = '']) => found)

/** Returns the metric names in the sources. A name that gets its prefix elsewhere starts with a dot. */
function namesInSources(): string[] {
  return files('packages/*/src/**/*.ts').flatMap((path) => {
    const source = read(path)
    const whole = matches(source, /\.(?:counter|gauge|histogram)\(\s*'(mosaik\.[\w.]+)'/g)
    const parts = /(?:meters|metrics)\.ts$/.test(path)
      ? /(?:\b(?:counter|gauge|name|sampler|count|addDelta)\('(?!mosaik\.)|`\$\{PREFIX\}\.)([\w.]+)['`]/g
      : /\b(?:meters|metrics)\.count\('([\w.]+)'/g
    return [...whole, ...matches(source, parts).map((part) => `.${part}`)]
  })
}

it('every metric in the sources has a help text', () => {
  const used = namesInSources()
  expect(used).toEqual(expect.arrayContaining(['mosaik.tee.refusals', '.raft.diverged', '.connections.lost', '.displaced']))
  const missing = used.filter((part) => !names.some((name) => name.endsWith(part)))
  expect(missing, 'add them to packages/core/src/metrics/built-in.ts').toEqual([])
})

it('the reference lists the metrics of a real node in full, with their kinds', () => {
  const rows = read('docs/reference/metrics.md').matchAll(/^\| (`mosaik\..*?) \| (\w+) \|/gm)
  const listed = Array.from(rows, ([, cell, kind]) => matches(cell, /`([\w.]+)/g).map((name) => `${name} ${kind}`)).flat()
  const real = [...builtInMetrics].filter(([, { help }]) => !help.includes('simulated')).map(([name, { kind }]) => `${name} ${kind}`)
  expect(listed.toSorted()).toEqual(real.toSorted())
})

const panels = JSON.parse(read('monitoring/dashboard.json')).panels

it.each([
  ['alert rules', read('monitoring/alerts.yml').split(/^ +- (?:alert|record):/m)],
  ['dashboard', panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr))],
])('every metric in the %s exists, and counters appear under both of their names', (_, queries) => {
  const exposed = [...builtInMetrics].flatMap(([dotted, { kind }]) => {
    const name = dotted.replaceAll('.', '_')
    return { counter: [[name, `${name}_total`]], gauge: [[name]], histogram: [[`${name}_bucket`], [`${name}_count`]] }[kind]
  })
  expect(queries.length).toBeGreaterThan(20)
  for (const query of queries) {
    const used = new Set(matches(query, /\b(mosaik_\w+)/g))
    expect(used).toEqual(new Set(exposed.filter((forms) => forms.some((form) => used.has(form))).flat()))
  }
})
