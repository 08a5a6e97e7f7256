import { storeIdOf } from '@mosaik/collections/internal'
import { sleep, validateTickets } from '@mosaik/core'
import { type DatabaseOptions, MosaikError } from '@mosaik/node'
import { isReadOnlyError, parseReadKey } from '@mosaik/raft/internal'
import type { NetworkClient } from '../../connect.ts'
import type { CollectionState } from '../../monitor/index.ts'
import { plural } from '../../terminal/units.ts'

const GIVE_TICKET = 'pass --setup with a module whose start(network) adds a valid ticket'
const CORRECT_TIMES = "check the token's times and the clocks of the issuer and the members, or raise their validator's leeway"
/** Time for which a command waits for its ticket to become valid, ms. */
const EARLY_TICKET_MS = 60_000
const RETRY_MS = 1_000

/**
 * Returns the option `requireTicket` with which this program opens a collection or its database. The validators are part
 * of the group's id, and this node checks the members with them. Throws `ERR_NOT_ALLOWED`.
 */
export function validatorsOf({ setup, network }: NetworkClient, found: CollectionState): Pick<DatabaseOptions, 'requireTicket'> {
  const { validators, options } = found.definition
  if (validators === 0) return {}
  const { id, name: reported } = found.database ?? found
  const version = found.database === undefined ? options.version : undefined
  const name = [reported ?? [], setup?.names ?? []].flat().find((each) => storeIdOf(each, version) === id) ?? id
  const requireTicket = [setup?.module.options?.(name)?.requireTicket ?? []].flat()
  if (requireTicket.length !== validators) {
    const way = `pass --setup with a module whose options(${JSON.stringify(name)}) returns the same requireTicket, and whose start(network) adds a ticket`
    const ifUnnamed = name === id ? '. Its nodes withhold its name, so pass that with --database or --only' : ''
    throw new MosaikError('ERR_NOT_ALLOWED', `the ${found.kind} has ${plural(validators, 'ticket validator')}; ${way}${ifUnnamed}`)
  }
  const { endpoint, me } = network.discovery
  try {
    validateTickets(requireTicket, me.tickets, { peerId: endpoint.id, networkId: endpoint.networkId, now: endpoint.clock.now() })
  } catch (cause) {
    if (!isEarly(cause))
      throw new MosaikError('ERR_NOT_ALLOWED', `this program would be refused: ${(cause as Error).message}; ${GIVE_TICKET}`, { cause })
  }
  return { requireTicket }
}

/** Returns the error for a group id that differs from that of the running `noun`. */
export function otherGroup(noun: string, { hasSecret, validators }: CollectionState['definition']): MosaikError {
  const causes = [
    ...(hasSecret || validators === 0 ? ['another secret; pass it in MOSAIK_CLI_COLLECTION_SECRET or with --collection-secret'] : []),
    ...(validators > 0 ? ['other ticket validators; set the same id on those of --setup, or the same options if they have none'] : []),
  ]
  return new MosaikError('ERR_NOT_ALLOWED', `the ${noun} has ${causes.join('. Or it has ')}`)
}

/** Whether a member has refused a request for its key. It checks the key before the tickets. */
export function isWrongKey(error: unknown): boolean {
  return MosaikError.is(error, 'ERR_NOT_ALLOWED') && error.value === 'InvalidProof'
}

/** Returns a sentence to append to the error for refused keys, if one of them is a read key. */
export function readKeyNote(refused: readonly string[]): string {
  const hasReadKey = refused.some((secret) => parseReadKey(secret) !== undefined)
  return hasReadKey ? '. Replicas before 0.15 also refuse a correct read key; upgrade them, or pass the full key or secret' : ''
}

export function withTicketAdvice(cause: unknown): unknown {
  if (!MosaikError.is(cause, 'ERR_NOT_ALLOWED') || isWrongKey(cause) || isReadOnlyError(cause)) return cause
  const advice = isEarly(cause) ? CORRECT_TIMES : GIVE_TICKET
  return new MosaikError('ERR_NOT_ALLOWED', `${cause.message}; ${advice}`, { cause })
}

/** Repeats a request until its JWT has become valid. Repeating the command would not help, because each run gets a new token. */
export async function retryEarlyTicket<T>({ network, logger }: NetworkClient, signal: AbortSignal, request: () => Promise<T>): Promise<T> {
  const { clock } = network.discovery.endpoint
  const end = clock.monotonic() + EARLY_TICKET_MS
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await request()
    } catch (error) {
      if (!isEarly(error) || clock.monotonic() >= end) throw error
      if (isFirst) logger.warn("waiting up to a minute for a ticket to become valid; to avoid that, raise the validator's leeway")
      await sleep(clock, RETRY_MS, { signal })
    }
  }
}

/** Whether a JWT was refused for a reason that an issuer's clock causes if it is ahead. Members send only the text. */
function isEarly(error: unknown): boolean {
  return error instanceof Error && /JWT refused \((not-yet-valid|issued-in-future|lifetime-too-long)\)/.test(error.message)
}
