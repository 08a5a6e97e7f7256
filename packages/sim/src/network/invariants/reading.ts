import type { NetworkInvariant } from '../world/network-sim.ts'

export const reading: NetworkInvariant = {
  name: 'nothing-lost-in-reading',
  rule: 'the application takes every item in the order of arrival; `break` and an aborted `receive` lose nothing (Consumer.receive)',
  watch: (_sim, fail) => ({
    onReceived: (run, item, oldest) => {
      if (oldest?.run === item.run && oldest.seq === item.seq) return
      const expected = oldest === undefined ? 'nothing' : `#${oldest.seq} of producer ${oldest.run}`
      fail(
        `consumer ${run.id} on ${run.proc.name} read #${item.seq} of producer ${item.run}, but the next one in the queue was ${expected}`,
      )
    },
    quiet: () => undefined,
  }),
}
