import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { DemoCluster } from '../src/demo/cluster.ts'
import { silentView } from '../src/demo/view.ts'
import { WITHIN } from './clusters.ts'

it('a trader warns of the instructions that it skips as already taken, and exits with 0', { timeout: WITHIN }, async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'orders-'))
  const warnings: string[] = []
  const view = { ...silentView(process.stderr), warn: (line: string) => void (line.includes('skipped') && warnings.push(line)) }
  const cluster = new DemoCluster({ view, network: 'skipped-orders', signal: new AbortController().signal })
  await using _processes = { [Symbol.asyncDispose]: () => cluster.kill() }
  await cluster.bootstrap()
  for (const i of [1, 2]) cluster.startMatcher(i)

  for (const [day, sequences] of Object.entries({ monday: [1, 2], tuesday: [3, 4, 5] })) {
    const file = join(directory.path, `${day}.csv`)
    writeFileSync(file, ['trader,sequence,type,pair,side,price,quantity', ...sequences.map((n) => `ann,${n},order,A/B,buy,7,1`)].join('\n'))
    const trader = cluster.start(day, 'trader', '--orders', file)
    await cluster.until('the trader to exit with 0', () => trader.state === 'done')
  }
  expect(warnings).toEqual([expect.stringMatching(/^tuesday: .*skipped 2 instructions as already taken.*tuesday\.csv.*append/)])
})
