import { MosaikError } from '@mosaik/core'
import { check, closestMatch, properSpelling, secretOfTexts, strayCharacters } from '@mosaik/core/internal'
import { memoryLimitOf } from './memory-size.ts'
import { withDefaults } from './options.ts'
import type { AnyNodeOptions, Environment } from './types.ts'

const SECRET = 'MOSAIK_NETWORK_SECRET'
const PREVIOUS_SECRET = 'MOSAIK_PREVIOUS_NETWORK_SECRET'
const MAX_TYPOS = 2
const IN_MEMORY = 'this node keeps its data only in memory'

/** The variables that apply even without the option `env`. */
const GROUP_VARIABLES: readonly string[] = [
  'MOSAIK_REPLICAS',
  'MOSAIK_QUORUM',
  'MOSAIK_EXISTING',
  'MOSAIK_CLIENT',
  'MOSAIK_ZONE',
  'MOSAIK_MEMORY_LIMIT',
  'MOSAIK_COMPATIBLE_WITH',
  'MOSAIK_REJECT_ENTRY',
]
/** The variables that a node always reads from its process. */
const PROCESS_VARIABLES: readonly string[] = [...GROUP_VARIABLES, 'MOSAIK_ZERO_CONFIG', 'MOSAIK_MACHINE_DIR']
/** The variables that the option `env` reads. */
const VARIABLES: readonly string[] = [
  'MOSAIK_BOOTSTRAP',
  'MOSAIK_PEERS',
  'MOSAIK_LISTEN',
  'MOSAIK_ANNOUNCE',
  ...GROUP_VARIABLES,
  'MOSAIK_DATA_DIR',
  'MOSAIK_IN_MEMORY',
  SECRET,
  PREVIOUS_SECRET,
]

/**
 * Completes the options from environment variables. Options that the caller has set take precedence, except that
 * bootstrap addresses from both are combined. Throws `ERR_INVALID_OPTION` for an invalid value.
 */
export function withEnvironment(options: AnyNodeOptions, env: Environment, hasGroups: boolean = true): AnyNodeOptions {
  const [listen, announce] = [listIn(env, 'MOSAIK_LISTEN'), listIn(env, 'MOSAIK_ANNOUNCE')]
  const memory = booleanVariable(env, 'MOSAIK_IN_MEMORY') === true ? (false as const) : undefined
  const fromEnvironment = {
    listen: listen.length > 0 ? listen : undefined,
    announce: announce.length > 0 ? announce : undefined,
    dataDir: env['MOSAIK_DATA_DIR'] || memory,
    secret: options.secret ?? secretOfTexts(env[SECRET], env[PREVIOUS_SECRET]),
  }
  const peers = listIn(env, bootstrapVariable(env))
  for (const peer of peers) check.target(bootstrapVariable(env), peer)
  return {
    ...withDefaults(withGroupVariables(options, env, hasGroups), fromEnvironment),
    bootstrap: [options.bootstrap ?? [], peers].flat(),
  }
}

/** Throws `ERR_INVALID_OPTION` if the option `secret: false` would open a network that the environment is meant to close. */
export function assertSecretIsUsed({ secret }: AnyNodeOptions, env: Environment): void {
  const isOpened = [secret].flat().every((each) => each === false)
  if (isOpened && (env[SECRET]?.trim() || 'none') !== 'none')
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `${SECRET} has a secret, but the option secret: false would admit everyone; replace the option with env: true, or unset the variable`,
    )
}

/**
 * Throws `ERR_INVALID_OPTION` if a replica would run in memory although the environment is meant to give it a disk. `options` must
 * be complete, and `read` is as for `ignoredVariables`.
 */
export function assertDataDirIsUsed(read: Environment | undefined, system: Environment, options: AnyNodeOptions, caller: string): void {
  const { dataDir, groups, env, listen } = options
  const isDecided = dataDir !== undefined || groups?.storage !== undefined || env === false
  if (isDecided || (Array.isArray(listen) && listen.length === 0)) return
  const loss = 'so this node would keep its data only in memory'
  if (read?.['MOSAIK_DATA_DIR'] === '')
    throw new MosaikError('ERR_INVALID_OPTION', `MOSAIK_DATA_DIR is empty, ${loss}; set it to a directory, or unset it`)
  const directory = system['MOSAIK_DATA_DIR']
  if (directory?.trim())
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `MOSAIK_DATA_DIR is ${JSON.stringify(directory)} but is not read, ${loss}; pass env: true to ${caller}, or client: true for a script, or dataDir: false to run in memory`,
    )
}

/** Throws `ERR_INVALID_OPTION` if the environment names peers that this node would not dial. `read` is as for `ignoredVariables`. */
export function assertBootstrapIsUsed(read: Environment | undefined, system: Environment, given: AnyNodeOptions, caller: string): void {
  const { bootstrap, discovery, env, listen } = given
  const isDecided = (bootstrap ?? discovery?.bootstrap) !== undefined || env === false || (Array.isArray(listen) && listen.length === 0)
  if (isDecided || !namesPeers(system) || namesPeers(read)) return
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${bootstrapVariable(system)} is set but is not read, so this node would not join those peers; pass env: true to ${caller}, or env: false to ignore the variable`,
  )
}

/** Throws `ERR_INVALID_OPTION` for a variable that differs only in case, `_` or `-` from one that this node reads. */
export function assertVariablesAreSpelt(read: Environment | undefined, system: Environment): void {
  refuseOtherSpellings(read ?? {}, VARIABLES)
  refuseOtherSpellings(system, PROCESS_VARIABLES)
}

function refuseOtherSpellings(env: Environment, known: readonly string[]): void {
  for (const [name, value] of Object.entries(env)) {
    const meant = value ? properSpelling(name, known) : undefined
    // Windows ignores the case of a variable's name, and then has this value under the proper one.
    if (meant !== undefined && env[meant] !== value)
      throw new MosaikError('ERR_INVALID_OPTION', `the environment variable ${name} is not read; rename it to ${meant}`)
  }
}

export function namesPeers(env: Environment = {}): boolean {
  return listIn(env, bootstrapVariable(env)).length > 0
}

function listIn(env: Environment, name: string): string[] {
  return env[name]?.split(/[\s,]+/).filter((part) => part !== '') ?? []
}

function bootstrapVariable(env: Environment): string {
  return listIn(env, 'MOSAIK_PEERS').length > 0 ? 'MOSAIK_PEERS' : 'MOSAIK_BOOTSTRAP'
}

/**
 * Completes the options from the variables that apply even without the option `env`. A node without groups reads only `MOSAIK_CLIENT`,
 * which also concerns its data directory and its ports. Throws `ERR_INVALID_OPTION`.
 */
export function withGroupVariables(options: AnyNodeOptions, env: Environment, hasGroups: boolean = true): AnyNodeOptions {
  const client = options.client ?? booleanVariable(env, 'MOSAIK_CLIENT')
  if (!hasGroups) return withDefaults(options, { client })
  const groups = withRejectedEntry(withCompatibility(options.groups, env), env)
  return withDefaults(
    { ...options, ...(groups !== undefined && { groups }) },
    {
      replicas: options.replicas ?? membersVariable(env, 'MOSAIK_REPLICAS'),
      quorum: options.quorum ?? membersVariable(env, 'MOSAIK_QUORUM'),
      existing: options.existing ?? booleanVariable(env, 'MOSAIK_EXISTING'),
      client,
      zone: env['MOSAIK_ZONE']?.trim() || undefined,
      memoryLimit: options.memoryLimit ?? memoryLimitOf('MOSAIK_MEMORY_LIMIT', env['MOSAIK_MEMORY_LIMIT']?.trim() || undefined),
    },
  )
}

function booleanVariable(env: Environment, name: string): boolean | undefined {
  const text = env[name]?.trim().toLowerCase()
  if (!text) return undefined
  const yes = ['true', '1']
  return yes.includes(check.oneOf(name, text, [...yes, 'false', '0']))
}

function withCompatibility(groups: AnyNodeOptions['groups'], env: Environment): AnyNodeOptions['groups'] {
  const text = env['MOSAIK_COMPATIBLE_WITH']?.trim()
  if (!text || check.options('groups', groups).compatibleWith !== undefined) return groups
  return { ...groups, compatibleWith: text }
}

function withRejectedEntry(groups: AnyNodeOptions['groups'], env: Environment): AnyNodeOptions['groups'] {
  const text = env['MOSAIK_REJECT_ENTRY']?.trim()
  return text ? { ...groups, reject: check.options('groups', groups).reject ?? text } : groups
}

function membersVariable(env: Environment, name: string): number | undefined {
  const text = env[name]?.trim() || undefined
  // Text that is not a number is passed on as it is, so that the error shows it.
  const value = /^\d+$/.test(text ?? '') ? Number(text) : (text as undefined)
  return check.integer(name, value, { min: 1, max: 255, default: undefined })
}

/**
 * Returns a warning for each environment variable that was probably meant for this node but has no effect. `read` holds
 * the variables that the option `env` selects, and is undefined without that option.
 */
export function ignoredVariables(
  read: Environment | undefined,
  system: Environment,
  options: AnyNodeOptions,
  caller: string,
): readonly string[] {
  if (read === undefined) return unreadVariables(system, options, caller)
  const isEmpty = read['MOSAIK_DATA_DIR'] === '' && options.dataDir === undefined
  const empty = isEmpty ? [`MOSAIK_DATA_DIR is empty, so ${IN_MEMORY}; set it to a directory, or unset it`] : []
  return [...empty, ...misspeltVariables(read, options)]
}

function withoutSecret({ secret }: AnyNodeOptions): string {
  return secret === false ? 'nodes without the secret can join' : 'this node stays on its host, where any process can join'
}

/** An explicit `env: false` silences all these warnings except that of the secret. */
function unreadVariables(env: Environment, options: AnyNodeOptions, caller: string): readonly string[] {
  const unread = (name: string, option: unknown, effect: string): string[] =>
    env[name]?.trim() && option === undefined ? [`${name} is set but ignored, so ${effect}; pass env: true to ${caller}`] : []
  const bootstrap = options.env ?? options.bootstrap ?? options.discovery?.bootstrap
  return [
    env[SECRET]?.trim() === 'none'
      ? unread(SECRET, options.secret, 'this node stays on its host')
      : unread(SECRET, options.secret || undefined, withoutSecret(options)),
    unread('MOSAIK_DATA_DIR', options.env ?? options.dataDir ?? options.groups?.storage, IN_MEMORY),
    unread(bootstrapVariable(env), bootstrap, 'this node does not dial its addresses'),
    unread('MOSAIK_LISTEN', options.env ?? options.listen, 'this node listens on free ports'),
    unread('MOSAIK_ANNOUNCE', options.env ?? options.announce, 'peers do not learn its addresses'),
  ].flat()
}

function misspeltVariables(env: Environment, options: AnyNodeOptions): readonly string[] {
  return Object.keys(env).flatMap((name) => {
    if (!/^mosai[ck]_/i.test(name) || VARIABLES.includes(name) || !env[name]) return []
    if (name === 'MOSAIK_SECRET')
      return options.secret ? [] : [`${name} is set but ignored, so ${withoutSecret(options)}; did you mean ${SECRET}?`]
    const meant = closestMatch(name.toUpperCase(), VARIABLES, { maxDistance: MAX_TYPOS })
    return meant === undefined ? [] : [`the environment variable ${name} is not read; did you mean ${meant}?`]
  })
}

/** Returns a warning for each setting that accepts any text, and seems to have stray characters. The options must be valid. */
export function suspectSettings(name: string, { dataDir, secret = false }: AnyNodeOptions, env: Environment): readonly string[] {
  const warn = (subject: string, value: string | Uint8Array | false | undefined, advice: string): string[] => {
    const text = typeof value === 'object' ? new TextDecoder('utf-8', { ignoreBOM: true }).decode(value) : value
    // Random bytes may end with a line break by chance.
    const stray = text && !text.includes('\ufffd') && strayCharacters(text)
    return stray ? [`${subject} ${stray}, and is used as it is; ${advice}`] : []
  }
  const [current, previous] = [secret].flat()
  const apart = 'only nodes with exactly the same characters'
  return [
    warn("the network's name", name, `${apart} connect. Correct it on all nodes`),
    warn(`the network secret (${SECRET})`, current, `${apart} connect. Correct it on all nodes, or rotate it`),
    warn(`the previous network secret (${PREVIOUS_SECRET})`, previous, `it admits ${apart}`),
    warn(
      `the data directory ${JSON.stringify(dataDir)} (MOSAIK_DATA_DIR)`,
      dataDir,
      'the data is probably outside the intended volume. Stop the node, move the data and correct the path',
    ),
    warn('MOSAIK_MACHINE_DIR', env['MOSAIK_MACHINE_DIR'], `${apart} find each other. Correct the path`),
  ].flat()
}
