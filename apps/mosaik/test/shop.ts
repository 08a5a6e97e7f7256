/** A sample program for tests and manual trials. It shares a map of prices and sends ticks. */
import { Option, runProgram, wholeNumber } from '@mosaik/cli'
import { sleep } from '@mosaik/core'
import { fill, openShop, Prices, pricesInDatabase, Ticks } from './definitions.ts'

await runProgram<{ readonly rate: number; readonly database?: boolean; readonly everything?: boolean; readonly fills?: boolean }>({
  name: 'shop',
  description: 'Shares prices and sends ticks.',
  flags: [
    new Option('--rate <number>', 'ticks per second').argParser(wholeNumber(1)).default(20),
    new Option('--database', 'keep the prices in the database shop'),
    new Option('--everything', 'open a collection of every kind, not only prices'),
    new Option('--fills', 'put something into each collection'),
  ],
  async main({ options, output, signal, connect }) {
    const { network } = await connect()
    const prices = options.database === true ? pricesInDatabase(network) : network.collections.writer(Prices)
    await prices.when.online({ signal })
    if (options.everything === true) {
      const shop = openShop(network)
      await Promise.all(Object.values(shop).map(({ when }) => when.online({ signal })))
      if (options.fills === true) await fill(shop)
    }
    output.event('ready')
    const ticks = network.streams.produce(Ticks, { lagging: 'drop' })
    for (let n = 0; ; n++) {
      ticks.trySend({ symbol: n % 2 === 0 ? 'ETH' : 'BTC', n })
      await sleep(network.discovery.endpoint.clock, 1_000 / options.rate, { signal })
    }
  },
})
