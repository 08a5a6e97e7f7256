/** Reads a process's JWT and its issuer's keys from files, and follows their changes. */
import { Option, type Run } from '@mosaik/cli'
import { readText } from '@mosaik/cli/files'
import { createTicket, MosaikError, sleep } from '@mosaik/core'
import { JWT_CLASS, type JwtAlgorithm, type JwtKey, jwtValidator } from '@mosaik/core/jwt'
import type { Network } from '@mosaik/node'
import type { MarketAdmission } from '../roles/protocol.ts'
import { untilOneEnds } from '../roles/until-one-ends.ts'
import { printEvents } from './common.ts'

export interface TicketFlags {
  readonly issuerKeys?: string
  readonly token?: string
}

export const AUDIENCE = 'mosaik-orderbook'
/** Interval at which the files are read again, ms. Unlike a watcher, that also notices a replaced symbolic link. */
const POLL_MS = 250

export function ticketFlags(): readonly Option[] {
  return [
    new Option('--issuer-keys <file>', 'require a JWT that one of these public keys has signed; the file may change'),
    new Option('--token <file>', 'the JWT of this process; the file may change. Needs --secret'),
  ]
}

type Role = (node: { readonly network: Network; readonly admission: MarketAdmission; readonly signal: AbortSignal }) => Promise<void>

/** Starts a node and runs `role` on it, with tickets if the flags ask for them. */
export async function runAdmitted(run: Run<TicketFlags>, role: Role, overrides?: Parameters<Run['connect']>[0]): Promise<void> {
  const { options, connect, signal, output, logger } = run
  const { issuerKeys, token, secret } = options
  if (issuerKeys === undefined && token === undefined) return role({ network: (await connect(overrides)).network, admission: {}, signal })
  if (issuerKeys === undefined || token === undefined || secret === undefined)
    throw new MosaikError('ERR_INVALID_OPTION', 'pass --issuer-keys, --token and --secret together, because a token names the peer id')
  const emit = printEvents(output)
  const keysFile = new FollowedFile(issuerKeys, 'the file of --issuer-keys must hold the lines that "issue KEY" prints')
  // The id keeps the market's groups and stores when the keys change.
  const requireTicket = await keysFile.read((text) => jwtValidator({ id: AUDIENCE, audiences: [AUDIENCE], keys: keysIn(text) }))
  const { network } = await connect(overrides)
  const { clock, id: peerId, networkId } = network.discovery.endpoint
  const tokenFile = new FollowedFile(token, `the file of --token must hold the line that "issue KEY ${peerId}" prints`)
  const useKeys = (text: string): void => {
    const keys = keysIn(text)
    requireTicket.update({ keys })
    emit('keys', { count: keys.length })
  }
  const useToken = (text: string): void => {
    const ticket = createTicket(JWT_CLASS, text)
    const expiresAt = requireTicket.validate(ticket.data, { peerId, networkId, now: clock.now() })
    network.discovery.replaceTicket(ticket)
    emit('token', { id: ticket.id, expiresAt })
  }
  await tokenFile.read(useToken)
  await untilOneEnds(
    signal,
    (over) => role({ network, admission: { requireTicket }, signal: over }),
    async (over) => {
      for (;;) {
        await sleep(clock, POLL_MS, { signal: over })
        await keysFile.poll(useKeys, logger)
        await tokenFile.poll(useToken, logger)
      }
    },
  )
}

/** Parses one key per line: an algorithm and hex digits. It skips blank lines, and comments after `#`. */
export function keysIn(text: string): JwtKey[] {
  return text.split(/\r\n?|\n/).flatMap((line, i) => {
    const [alg, key, ...rest] = line.replace(/#.*/, '').trim().split(/\s+/)
    if (alg === '') return []
    if (key !== undefined && rest.length === 0) return [{ alg: alg as JwtAlgorithm, key }]
    throw new MosaikError('ERR_INVALID_OPTION', `line ${i + 1} is not an algorithm and a key in hex, like "ES256 02a1…"`)
  })
}

class FollowedFile {
  readonly #path: string
  readonly #advice: string
  #used: string | undefined
  #hasWarned = false

  constructor(path: string, advice: string) {
    this.#path = path
    this.#advice = advice
  }

  /** Passes the file's text to `use`. Throws `ERR_INVALID_OPTION`. */
  async read<T>(use: (text: string) => T): Promise<T> {
    try {
      const text = (await readText(this.#path)).trim()
      const result = use(text)
      this.#used = text
      return result
    } catch (cause) {
      throw new MosaikError('ERR_INVALID_OPTION', `${this.#path} cannot be used: ${(cause as Error).message}; ${this.#advice}`)
    }
  }

  /** Passes the text to `use` if it has changed. Warns once while the file cannot be used. */
  async poll(use: (text: string) => void, logger: Run['logger']): Promise<void> {
    try {
      await this.read((text) => text === this.#used || use(text))
      this.#hasWarned = false
    } catch (error) {
      if (!this.#hasWarned) logger.warn('%s. Its earlier contents stay in use', (error as Error).message)
      this.#hasWarned = true
    }
  }
}
