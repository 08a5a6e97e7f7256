import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { DemoCluster } from '../src/demo/cluster.ts'
import { silentView } from '../src/demo/view.ts'
import { WITHIN } from './clusters.ts'

it('a trader warns of the instructions that it skips as already taken, and fails if they are other ones', { timeout: WITHIN }, async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'orders-'))
  const warnings: string[] = []
  const view = { ...silentView(process.stderr), warn: (line: string) => void (/skipped|has taken/.test(line) && warnings.push(line)) }
  const cluster = new DemoCluster({ view, network: 'skipped-orders', signal: new AbortController().signal })
  await using _processes = { [Symbol.asyncDispose]: () => cluster.kill() }
  await cluster.bootstrap()
  for (const i of [1, 2]) cluster.startMatcher(i)

  for (const [day, sequences] of Object.entries({ monday: [1, 2], tuesday: [1, 2, 5], wednesday: [6, 7, 8] })) {
    const file = join(directory.path, `${day}.csv`)
    writeFileSync(
      file,
      ['trader,sequence,type,pair,side,price,quantity', ...sequences.map((n) => `ann,${n},order,A/B,buy,${n},1`)].join('\n'),
    )
    const trader = cluster.start(day, 'trader', '--orders', file)
    const ended = cluster.until('the trader to exit with 0', () => trader.state === 'done')
    await (day === 'wednesday' ? expect(ended).rejects.toThrow('wednesday') : ended)
  }
  expect(warnings).toEqual([
    expect.stringMatching(/^tuesday: .*skipped 2 instructions as already taken.*tuesday\.csv.*append/),
    expect.stringMatching(/^wednesday: .*has taken 3 instructions of the trader ann/),
  ])
})
