/** Types for the parts of `bittorrent-dht` that are used here. The library has none of its own. */
declare module 'bittorrent-dht' {
  import type { EventEmitter } from 'node:events'

  interface Item {
    readonly v: Buffer
    readonly seq: number
  }
  interface NewItem extends Item {
    readonly k: Buffer
    readonly salt?: Buffer
    readonly sign: (bytes: Uint8Array) => Buffer
  }
  interface Options {
    readonly bootstrap: readonly string[]
    readonly verify: (signature: Uint8Array, bytes: Uint8Array, publicKey: Uint8Array) => boolean
    readonly socket?: EventEmitter
    readonly concurrency?: number
    readonly host?: string
  }
  class DHT extends EventEmitter {
    constructor(options: Options)
    readonly nodes: { toArray(): readonly unknown[] }
    get(key: Buffer, options: { readonly salt?: Buffer }, done: (error: Error | null, item: Item | null) => void): void
    put(item: NewItem, done: (error: Error | null) => void): void
    listen(port: number, host: string, done: () => void): void
    address(): { readonly port: number }
    removeNode(id: Buffer): void
    destroy(done?: () => void): void
  }
  export { DHT as default }
}
