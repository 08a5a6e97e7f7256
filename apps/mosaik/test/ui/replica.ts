/** A replica of the database `shop` that also sends ticks, for the tests of the live page. */
import { runProgram } from '@mosaik/cli'
import { sleep } from '@mosaik/core'
import { Ticks } from '../definitions.ts'

await runProgram({
  name: 'replica',
  description: 'Keeps the database shop and sends ticks.',
  flags: [],
  async main({ output, signal, connect }) {
    const { network } = await connect()
    network.database('shop')
    const ticks = network.streams.produce(Ticks, { lagging: 'drop' })
    output.event('opened', { database: 'shop' })
    for (let n = 0; ; n++) {
      ticks.trySend({ symbol: 'ETH', n })
      await sleep(network.discovery.endpoint.clock, 200, { signal })
    }
  },
})
