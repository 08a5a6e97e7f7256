import { createEndpoint } from '@mosaik/libp2p'
import { Meter, now, tell } from './role.ts'

/**
 * Receives one raw byte stream, and counts every 256 bytes as an item. If `timed`, the first eight bytes of a chunk are
 * its sending time.
 */
export async function run({ listen, timed }: { listen: string; timed: boolean }): Promise<void> {
  const endpoint = await createEndpoint('bench', { listen: [listen] })
  const meter = new Meter()
  endpoint.handle('/bench/raw', (stream) => {
    stream.attach({
      onData: (chunk) => {
        meter.items += chunk.length / 256
        if (timed) meter.latencies.push(now() - new DataView(chunk.buffer, chunk.byteOffset).getFloat64(0))
      },
      onDrain: () => {},
      onEnd: () => {},
      onClose: () => {},
    })
  })
  tell({ type: 'ready', address: endpoint.addresses[0] })
  await meter.serve()
}
