import DHT from 'bittorrent-dht'
import { peerIdFromPublicKey, verify } from '@mosaik/core'

export interface Mainline {
  /** `host:port` of each node. */
  readonly addresses: readonly string[]
  /** All stored records, once for each node that holds them. */
  readonly records: readonly Buffer[]
  close(): Promise<void>
}

/** Starts a Mainline DHT on one host. */
export async function openMainline(size: number, host: string): Promise<Mainline> {
  const ports = new Set<number>()
  const addresses: string[] = []
  const records: Buffer[] = []
  const nodes: DHT[] = []
  for (let count = 0; count < size; count++) {
    const node = new DHT({
      bootstrap: addresses.slice(0, 1),
      host,
      verify: (signature, bytes, key) => verify(peerIdFromPublicKey(key), bytes, signature),
    })
    nodes.push(node)
    // The library adds every querying node to its routing table. Real DHT nodes skip those that mark their queries as
    // read-only.
    node.on('node', ({ id, port }: { id: Buffer; port: number }) => void (ports.has(port) || node.removeNode(id)))
    node.on('put', (_key: Buffer, value: Buffer) => void records.push(value))
    await new Promise<void>((resolve) => node.listen(0, host, resolve))
    ports.add(node.address().port)
    addresses.push(`${host}:${node.address().port}`)
  }
  const close = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => new Promise<void>((resolve) => node.destroy(resolve))))
  }
  return { addresses, records, close }
}
