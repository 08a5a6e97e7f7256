import { MosaikError } from '@mosaik/node'
import { similar } from '../similar.ts'
import type { Context, Contexts } from './store.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** Flags that a context keeps, with the variable of each. */
const KEPT = {
  networkId: 'MOSAIK_NETWORK_ID',
  peers: 'MOSAIK_PEERS',
  zeroConfig: 'MOSAIK_ZERO_CONFIG',
  relays: 'MOSAIK_RELAYS',
  listen: 'MOSAIK_LISTEN',
  secret: 'MOSAIK_SECRET',
} as const

/**
 * The environment with what a saved context says. One that is named with `--context` or `MOSAIK_CONTEXT` wins over variables. The current one counts
 * only where nothing else names a network: its addresses are of no use in another one. Throws `ERR_INVALID_OPTION` for one that does not exist.
 */
export function withContext({ current, contexts }: Contexts, argv: readonly string[], env: Environment): Environment {
  const named = contextIn(argv) ?? (env['MOSAIK_MOSAIK_CONTEXT'] || env['MOSAIK_CONTEXT'] || undefined)
  const name = named ?? (namesNetwork(argv, env) ? undefined : current)
  const context = name === undefined ? undefined : contexts[name]
  if (context !== undefined) return named === undefined ? { ...context, ...env } : { ...env, ...context }
  if (named === undefined) return env
  throw new MosaikError('ERR_INVALID_OPTION', `no context is called ${JSON.stringify(named)}${similar(named, Object.keys(contexts))}`)
}

/** What the flags of a command line say of a network. */
export function contextOf(options: Readonly<Record<string, unknown>>): Context {
  const given = Object.entries(KEPT).flatMap(([name, variable]) => {
    const value = options[name]
    const text = Array.isArray(value) ? value.join(',') : value
    return typeof text === 'string' && text !== '' ? [[variable, text]] : []
  })
  return Object.fromEntries(given) as Context
}

function namesNetwork(argv: readonly string[], env: Environment): boolean {
  const isGiven = argv.some((word) => word.startsWith('--network-id') || /^-n(?!-)/.test(word))
  return isGiven || ['MOSAIK_NETWORK_ID', 'MOSAIK_MOSAIK_NETWORK_ID'].some((variable) => (env[variable] ?? '') !== '')
}

function contextIn(argv: readonly string[]): string | undefined {
  const i = argv.findIndex((word) => word === '--context' || word.startsWith('--context='))
  return i === -1 ? undefined : (/=(.*)/s.exec(argv[i] ?? '')?.[1] ?? argv[i + 1])
}
