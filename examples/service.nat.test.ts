import { expect, test } from 'vitest'
import { describeInLab } from '../packages/libp2p/test/nat/in-lab.ts'
import { latencyBound, sized, TIME_FACTOR } from '../tools/test/time.ts'
import type { Figures } from './service/test/load.ts'
import { play, TIMEOUT } from './service/test/play.ts'

function expectUnnoticed(steps: Record<string, Figures>, ...names: string[]) {
  for (const name of names) {
    expect(steps[name]!.failures, name).toEqual([])
    latencyBound(steps[name]!.longestMs, 1_000 / TIME_FACTOR)
  }
}

// It also runs 'examples/service/shop.ts', 'examples/service/worker.ts' and 'examples/service/send-mail.ts'.
describeInLab("the service of 'examples/service/server.ts' loses no acknowledged write", () => {
  test.for(sized(['memory'], ['memory', 'disks']))('behind one DNS name, with %s', { timeout: TIMEOUT }, async (storage, context) => {
    const { steps } = await play(context, 'kubernetes.ts', storage)
    expectUnnoticed(steps, 'start', 'rolling release', ...sized([], ['scale to five', 'scale to three']), 'backup', 'after the restore')
    // The web pods resend their calls through another replica.
    expect(steps['kill -9']!.failures).toEqual([])
    latencyBound(steps['kill -9']!.longestMs, 3_000 / TIME_FACTOR)
  })
})
