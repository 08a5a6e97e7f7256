/** Checks that a peer has a group's full key. The caller needs that key or its read key. */
import { canonical, CloseReasons, createLink, type Endpoint, type GroupId, MosaikError, type PeerId } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { type GroupKey, hashOfKey, isReadKey, isSignedWithKey } from './group-key.ts'
import { provesKeyWithoutSignature } from './key-proof-previous.ts'
import { decodeSignatures, holderStatement, KEY_PROOF_PROTOCOL, MAX_KEY_PROOF_BYTES, MAX_PROVED_GROUPS } from './wire/key-proof.ts'

/** Time that a peer has for its next valid proof, ms. A member of 0.14 may first need 5 s to fetch this node's tickets. */
const PROOF_MS = 6_000
/** Number of proofs that an endpoint remembers. The oldest is then forgotten, and asked for again if it is needed. */
const MAX_REMEMBERED = 16_384

/** The connection authenticates a peer's id, so one proof for each peer, group and key is enough. */
const remembered = new WeakMap<Endpoint, Set<string>>()

/** For each group, the keys that may be its own. */
type KeyCandidates = ReadonlyMap<GroupId, readonly GroupKey[]>

interface ProofRequest {
  readonly endpoint: Endpoint
  readonly peer: PeerId
  readonly candidates: KeyCandidates
  readonly signal: AbortSignal
  readonly onProved: (group: GroupId, key: GroupKey) => void
  readonly onUnanswered: () => void
}

/**
 * Returns the groups for which `peer` proves one of the keys, each with that key. A peer that fails or stays silent proves
 * nothing, and `onUnanswered` is then called, unless that peer runs 0.14. Rejects only with the signal's reason.
 */
export async function keysHeldBy(
  endpoint: Endpoint,
  peer: PeerId,
  all: KeyCandidates,
  signal: AbortSignal,
  onUnanswered: () => void = () => {},
): Promise<Map<GroupId, GroupKey>> {
  const proofs = remembered.getOrInsertComputed(endpoint, () => new Set())
  const nameOf = (group: GroupId, key: GroupKey): string => `${peer} ${group} ${hashOfKey(key)}`
  const held = new Map<GroupId, GroupKey>()
  const candidates = new Map<GroupId, readonly GroupKey[]>()
  for (const [group, keys] of all) {
    const known = keys.find((key) => proofs.has(nameOf(group, key)))
    if (known !== undefined) held.set(group, known)
    else if (keys.length > 0 && candidates.size < MAX_PROVED_GROUPS) candidates.set(group, keys)
  }
  if (candidates.size === 0) return held
  const onProved = (group: GroupId, key: GroupKey): void => {
    held.set(group, key)
    if (proofs.size >= MAX_REMEMBERED) proofs.delete(proofs.values().next().value as string)
    proofs.add(nameOf(group, key))
  }
  await ask({ endpoint, peer, candidates, signal, onProved, onUnanswered }).catch((error: Error) => {
    signal.throwIfAborted()
    endpoint.logger.info('%s has not proved the keys of its groups: %s', peer, error.message)
  })
  return held
}

/** Rejects with `ERR_NOT_SERVED` unless the member proves that it has the group's full key. */
export async function assertHoldsKey(
  endpoint: Endpoint,
  {
    member,
    group,
    key,
    signal,
  }: { readonly member: PeerId; readonly group: GroupId; readonly key: GroupKey; readonly signal: AbortSignal },
): Promise<void> {
  const held = await keysHeldBy(endpoint, member, new Map([[group, [key]]]), signal)
  if (held.has(group)) return
  throw new MosaikError(
    'ERR_NOT_SERVED',
    `${member} has not proved that it has the group's full key, so its answer is ignored; ask another member`,
  )
}

async function ask(request: ProofRequest): Promise<void> {
  try {
    await deadline(request.endpoint.clock, PROOF_MS, (signal) => checkSignatures({ ...request, signal }), late, { signal: request.signal })
  } catch (error) {
    if (((error as Error).cause as Error | undefined)?.name === 'UnsupportedProtocolError') return await askPreviousRelease(request)
    request.onUnanswered()
    throw error
  }
}

async function checkSignatures({ endpoint, peer, candidates, signal, onProved }: ProofRequest): Promise<void> {
  const stream = await endpoint.open(peer, KEY_PROOF_PROTOCOL, { signal })
  const link = createLink(stream, { clock: endpoint.clock, maxMessageBytes: MAX_KEY_PROOF_BYTES, firstMessageMs: 0 })
  link.send(canonical([...candidates.keys()]))
  const signatures = decodeSignatures(await link.receive({ signal }).finally(() => link.abort(CloseReasons.Success)))
  for (const [i, [group, keys]] of [...candidates].entries()) {
    const signature = signatures[i]
    if (signature === undefined) continue
    const statement = holderStatement(endpoint.networkId, group, peer)
    const key = keys.find((each) => isSignedWithKey(each, statement, signature))
    if (key !== undefined) onProved(group, key)
  }
}

/** A member of 0.14 proves one key at a time, and only to a caller with the full key. Each valid proof earns it time for the next. */
async function askPreviousRelease({ endpoint, peer, candidates, signal, onProved }: ProofRequest): Promise<void> {
  const { clock } = endpoint
  let end = clock.monotonic() + PROOF_MS
  for (const [group, keys] of candidates) {
    for (const key of keys.filter((each) => !isReadKey(each))) {
      const prove = (within: AbortSignal): Promise<boolean> => provesKeyWithoutSignature({ endpoint, peer, group, key, signal: within })
      if (!(await deadline(clock, Math.max(0, end - clock.monotonic()), prove, late, { signal }))) continue
      onProved(group, key)
      end = clock.monotonic() + PROOF_MS
      break
    }
  }
}

function late(): Error {
  return new MosaikError('ERR_TIMEOUT', `it has sent no valid proof within ${PROOF_MS} ms`)
}
