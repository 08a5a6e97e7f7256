import { EtcdClient } from '../peers/etcd-client.ts'
import { serveLoads } from './load.ts'
import { readyMade, tell } from './role.ts'

const KEYS = Array.from({ length: 1_000 }, (_, n) => Buffer.from(`key-${n}`))

/** Puts and gets a thousand keys at one etcd member. */
export async function run({ port }: { port: number | string }): Promise<void> {
  const client = new EtcdClient(port)
  const value = readyMade()
  let n = 0
  const key = (): Buffer => KEYS[(n = (n + 1) % KEYS.length)] as Buffer
  serveLoads({
    write: () => client.put(key(), value()),
    read: () => client.get(key()),
  })
  tell({ type: 'ready' })
}
