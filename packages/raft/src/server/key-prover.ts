import { type ByteStream, canonical, CloseReasons, createLink, type Endpoint, type GroupId, type Link } from '@mosaik/core'
import { createInboundGate } from '@mosaik/core/internal'
import { type GroupKey, isReadKey, signWithKey } from '../group-key.ts'
import { decodeGroupIds, holderStatement, KEY_PROOF_PROTOCOL, MAX_KEY_PROOF_BYTES } from '../wire/key-proof.ts'

/** Maximum number of open requests. An archiver may send one for each group that it follows. */
const OPEN = { total: 2_048, perPeer: 900 }

/** Proves to any peer that this node has the full keys of its groups. The caller needs no key, since a signature grants it nothing. */
export class KeyProver {
  readonly #endpoint: Endpoint
  readonly #keys: () => readonly (readonly [GroupId, GroupKey])[]
  readonly #gate = createInboundGate(OPEN)
  readonly #links = new Set<Link>()

  constructor(endpoint: Endpoint, keys: () => readonly (readonly [GroupId, GroupKey])[]) {
    this.#endpoint = endpoint
    this.#keys = keys
    endpoint.handle(KEY_PROOF_PROTOCOL, (stream) => void this.#serve(stream))
  }

  close(): void {
    this.#endpoint.unhandle(KEY_PROOF_PROTOCOL)
    for (const link of this.#links) link.abort(CloseReasons.GracefulShutdown)
  }

  async #serve(stream: ByteStream): Promise<void> {
    const link = createLink(stream, { clock: this.#endpoint.clock, maxMessageBytes: MAX_KEY_PROOF_BYTES })
    const leave = this.#gate.enter(link.peerId)
    if (leave === undefined) return link.abort(CloseReasons.TooManyRequests)
    this.#links.add(link)
    try {
      link.send(canonical(this.#sign(decodeGroupIds(await link.receive()))))
      await link.close(CloseReasons.Success)
    } catch (error) {
      link.abort({ ...CloseReasons.ProtocolViolation, detail: (error as Error).message })
    }
    this.#links.delete(link)
    leave()
  }

  /** Signs once for each group, however often the request names it. */
  #sign(groups: readonly GroupId[]): (Uint8Array | null)[] {
    const { networkId, id } = this.#endpoint
    const wanted = new Set(groups)
    const held = this.#keys().filter(([group, key]) => wanted.has(group) && !isReadKey(key))
    const signatures = new Map(held.map(([group, key]) => [group, signWithKey(key, holderStatement(networkId, group, id))]))
    return groups.map((group) => signatures.get(group) ?? null)
  }
}
