import { connect } from 'node:http2'
import type { ClientHttp2Session } from 'node:http2'
import { createConnection } from 'node:net'

// gRPC is HTTP/2 with a five-byte header before each message. This minimal client has less overhead than a general one,
// which is fairer to etcd.

const FRAME_HEADER = 5
const WINDOW_BYTES = 16 * 1024 * 1024
/** Field numbers and wire types of the messages used, as etcd's `rpc.proto` and `v3lock.proto` give them. */
const BYTES = 2
const KEY = 1
const VALUE = 2
const HEADER = 1
const MEMBER_ID = 2
const LEADER = 4
const REVISION = 3
const TTL = 1
const LEASE_ID = 2
const PUT_LEASE = 3
const TXN = { compare: 1, success: 2, failure: 3, succeeded: 2, responses: 3 }
const ENTRY = { revision: 3, value: 5 }
const COMPARE = { target: 2, key: 3, createRevision: 5, revision: 6 }
const OPERATION = { range: 1, put: 2 }
const RANGE = { end: 2, limit: 3, sortOrder: 5, sortTarget: 6, keys: 2 }
const LOCK = { name: 1, lease: 2 }
/** Values of the enumerations used. */
const BY_CREATION = { compare: 1n, sort: 2n }
const BY_REVISION = 2n
const ASCENDING = 1n

export interface EtcdStatus {
  readonly member: bigint
  /** The leader's member id, or 0 if none is known. */
  readonly leader: bigint
}

/** A key's value and the revision of its last write. A missing key has an empty value and the revision 0. */
export interface EtcdEntry {
  readonly value: string
  readonly revision: bigint
}

/** A minimal client of one etcd member, on one connection. All calls reject once the connection is lost. */
export class EtcdClient {
  readonly #session: ClientHttp2Session

  /** `port` is a TCP port on loopback, or the path of a Unix socket. */
  constructor(port: number | string) {
    const settings = { initialWindowSize: WINDOW_BYTES }
    this.#session =
      typeof port === 'number'
        ? connect(`http://127.0.0.1:${port}`, { settings })
        : connect('http://localhost', { settings, createConnection: () => createConnection(port) })
    this.#session.on('error', () => {}) // Each request reports the error itself.
    this.#session.on('connect', () => {
      if (!this.#session.destroyed) this.#session.setLocalWindowSize(WINDOW_BYTES)
    })
  }

  async put(key: Uint8Array, value: Uint8Array, timeoutMs?: number): Promise<void> {
    await this.#call('/etcdserverpb.KV/Put', [field(KEY, key), field(VALUE, value)], timeoutMs)
  }

  /** Makes a linearizable read. */
  async get(key: Uint8Array): Promise<void> {
    await this.#call('/etcdserverpb.KV/Range', [field(KEY, key)])
  }

  /** Like a linearizable `get`, but decodes the entry. */
  async entry(key: string): Promise<EtcdEntry> {
    return entryOf(await this.#call('/etcdserverpb.KV/Range', [field(KEY, Buffer.from(key))]))
  }

  /** Stores `writes` if `key` still has this revision. Otherwise returns the key's current entry. */
  async exchange(key: string, revision: bigint, writes: Readonly<Record<string, string>>): Promise<EtcdEntry | undefined> {
    const name = Buffer.from(key)
    const isSame = field(TXN.compare, integer(COMPARE.target, BY_REVISION), field(COMPARE.key, name), integer(COMPARE.revision, revision))
    const put = ([each, value]: [string, string]): Buffer =>
      field(TXN.success, field(OPERATION.put, field(KEY, Buffer.from(each)), field(VALUE, Buffer.from(value))))
    const read = field(TXN.failure, field(OPERATION.range, field(KEY, name)))
    const answer = await this.#call('/etcdserverpb.KV/Txn', [isSame, ...Object.entries(writes).map(put), read])
    return fieldsOf(answer).get(TXN.succeeded) === 1n ? undefined : entryOf(nested(answer, TXN.responses, OPERATION.range))
  }

  async removeRange(from: string, to: string): Promise<void> {
    await this.#call('/etcdserverpb.KV/DeleteRange', [field(KEY, Buffer.from(from)), field(RANGE.end, Buffer.from(to))])
  }

  async status(timeoutMs?: number): Promise<EtcdStatus> {
    const answer = fieldsOf(await this.#call('/etcdserverpb.Maintenance/Status', [], timeoutMs))
    const header = fieldsOf(answer.get(HEADER) as Uint8Array)
    const number = (value: unknown): bigint => (typeof value === 'bigint' ? value : 0n)
    return { member: number(header.get(MEMBER_ID)), leader: number(answer.get(LEADER)) }
  }

  /** Creates a lease, and returns its id. */
  async grantLease(seconds: number): Promise<bigint> {
    return fieldsOf(await this.#call('/etcdserverpb.Lease/LeaseGrant', [integer(TTL, BigInt(seconds))])).get(LEASE_ID) as bigint
  }

  /**
   * Waits for a lock. Returns the key that `unlock` takes, and the revision of the grant. As in etcd's Go client, one
   * transaction creates the caller's key and reads the oldest one. If that is another key, the lock service waits.
   */
  async lock(name: string, lease: bigint): Promise<{ readonly key: Uint8Array; readonly revision: bigint }> {
    const key = Buffer.from(`${name}/${lease.toString(16)}`)
    const isAbsent = [integer(COMPARE.target, BY_CREATION.compare), field(COMPARE.key, key), integer(COMPARE.createRevision, 0n)]
    const put = field(OPERATION.put, field(KEY, key), integer(PUT_LEASE, lease))
    const prefix = [field(KEY, Buffer.from(`${name}/`)), field(RANGE.end, Buffer.from(`${name}0`))]
    const first = [integer(RANGE.limit, 1n), integer(RANGE.sortOrder, ASCENDING), integer(RANGE.sortTarget, BY_CREATION.sort)]
    const steps = [field(TXN.success, put), field(TXN.success, field(OPERATION.range, ...prefix, ...first))]
    let answer = await this.#call('/etcdserverpb.KV/Txn', [field(TXN.compare, ...isAbsent), ...steps])
    if (!key.equals(nested(answer, TXN.responses, OPERATION.range, RANGE.keys, KEY))) {
      answer = await this.#call('/v3lockpb.Lock/Lock', [field(LOCK.name, Buffer.from(name)), integer(LOCK.lease, lease)])
    }
    return { key, revision: fieldsOf(nested(answer, HEADER)).get(REVISION) as bigint }
  }

  async unlock(key: Uint8Array): Promise<void> {
    await this.#call('/etcdserverpb.KV/DeleteRange', [field(KEY, key)])
  }

  close(): void {
    this.#session.destroy()
  }

  #call(path: string, parts: readonly Uint8Array[], timeoutMs?: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const body = Buffer.concat([Buffer.alloc(FRAME_HEADER), ...parts])
      body.writeUInt32BE(body.length - FRAME_HEADER, 1)
      const request = this.#session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' })
      const chunks: Buffer[] = []
      let status: unknown
      const note = (headers: Readonly<Record<string, unknown>>): void => void (status ??= headers['grpc-status'])
      request.on('response', note).on('trailers', note)
      request.on('data', (chunk: Buffer) => chunks.push(chunk))
      request.on('error', reject)
      request.on('close', () => {
        if (status === '0') resolve(Buffer.concat(chunks).subarray(FRAME_HEADER))
        else reject(new Error(`etcd: ${path} ended with status ${String(status)}`))
      })
      if (timeoutMs !== undefined)
        request.setTimeout(timeoutMs, () => request.destroy(new Error(`etcd: no response to ${path} within ${timeoutMs} ms`)))
      request.end(body)
    })
  }
}

function entryOf(range: Uint8Array): EtcdEntry {
  const fields = fieldsOf((fieldsOf(range).get(RANGE.keys) as Uint8Array | undefined) ?? new Uint8Array())
  return {
    value: Buffer.from((fields.get(ENTRY.value) as Uint8Array | undefined) ?? []).toString(),
    revision: (fields.get(ENTRY.revision) as bigint | undefined) ?? 0n,
  }
}

function field(number: number, ...parts: readonly Uint8Array[]): Buffer {
  const head = [(number << 3) | BYTES]
  let length = parts.reduce((sum, part) => sum + part.length, 0)
  for (; length > 0x7f; length >>>= 7) head.push((length & 0x7f) | 0x80)
  return Buffer.concat([Buffer.from([...head, length]), ...parts])
}

function integer(number: number, value: bigint): Buffer {
  const bytes = [number << 3]
  let rest = value
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80)
  return Buffer.from([...bytes, Number(rest)])
}

/** Follows a path of field numbers through nested messages. Of a repeated field, it takes the last value. */
function nested(message: Uint8Array, ...path: readonly number[]): Uint8Array {
  return path.reduce((outer, number) => fieldsOf(outer).get(number) as Uint8Array, message)
}

/**
 * Decodes a protobuf message. Returns the last value of each field: varints as bigints, and everything else as bytes.
 */
function fieldsOf(message: Uint8Array): Map<number, bigint | Uint8Array> {
  const fields = new Map<number, bigint | Uint8Array>()
  let at = 0
  const varint = (): bigint => {
    let value = 0n
    for (let shift = 0n; ; shift += 7n) {
      const byte = message[at++] ?? 0
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
  }
  while (at < message.length) {
    const tag = Number(varint())
    if ((tag & 7) !== BYTES) {
      fields.set(tag >> 3, varint())
      continue
    }
    const length = Number(varint())
    fields.set(tag >> 3, message.subarray(at, at + length))
    at += length
  }
  return fields
}
