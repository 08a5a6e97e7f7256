import { expect, test } from 'vitest'
import { describeInLab } from '../packages/libp2p/test/nat/in-lab.ts'
import { latencyBound, TIME_FACTOR } from '../tools/test/time.ts'
import { play, TIMEOUT } from './service/test/play.ts'

describeInLab('the example service under pm2', () => {
  test('loses no acknowledged write and fails no request in a reload', { timeout: TIMEOUT }, async (context) => {
    const { steps } = await play(context, 'pm2.ts')
    for (const name of ['start', 'reload']) {
      expect(steps[name]!.failures, name).toEqual([])
      latencyBound(steps[name]!.longestMs, 1_000 / TIME_FACTOR)
    }
  })
})
