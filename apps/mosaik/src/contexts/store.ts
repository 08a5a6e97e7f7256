import { chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { MosaikError } from '@mosaik/node'

/** Flags of a network by the names of their variables. */
export type Context = Readonly<Record<string, string>>

export interface Contexts {
  /** Used where no other one is named. */
  readonly current: string | undefined
  readonly contexts: Readonly<Record<string, Context>>
}

const NONE: Contexts = { current: undefined, contexts: {} }

/** Path of the contexts in the user's configuration directory. Undefined when the user has no such directory. */
export function contextsFile(env: NodeJS.ProcessEnv = process.env, platform: NodeJS.Platform = process.platform): string | undefined {
  const below = (base: string | undefined, ...parts: readonly string[]): string | undefined => (base ? join(base, ...parts) : undefined)
  if (platform === 'darwin') return below(home(), 'Library', 'Preferences', 'mosaik', 'contexts.json')
  if (platform === 'win32') return below(env['APPDATA'] || below(home(), 'AppData', 'Roaming'), 'mosaik', 'Config', 'contexts.json')
  return below(env['XDG_CONFIG_HOME'] || below(home(), '.config'), 'mosaik', 'contexts.json')
}

function home(): string | undefined {
  try {
    return homedir()
  } catch {
    return undefined // a user id without an account and without HOME, as is common in containers
  }
}

/** Returns no contexts when there is no file. Throws `ERR_INVALID_OPTION` for a file that cannot be read. */
export function readContexts(file: string | undefined = contextsFile()): Contexts {
  if (file === undefined) return NONE
  let text: string
  try {
    text = readFileSync(file, 'utf8')
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR'].includes((cause as NodeJS.ErrnoException).code ?? '')) return NONE
    throw new MosaikError('ERR_INVALID_OPTION', `the saved contexts cannot be read: ${(cause as Error).message}`, { cause })
  }
  try {
    const { current, contexts } = JSON.parse(text) as Partial<Contexts>
    const isContext = (value: unknown): boolean =>
      typeof value === 'object' && value !== null && Object.values(value).every((each) => typeof each === 'string')
    if (typeof contexts === 'object' && contexts !== null && Object.values(contexts).every(isContext)) return { current, contexts }
  } catch {
    // It says what is wrong below.
  }
  throw new MosaikError('ERR_INVALID_OPTION', `${file} does not hold saved contexts; remove it, or mend it`)
}

/**
 * Replaces the file atomically and returns its path. Only the user may read it: the name of a network gives access to that network. Throws
 * `ERR_INVALID_OPTION` when the user has no configuration directory.
 */
export function writeContexts(contexts: Contexts, file: string | undefined = contextsFile()): string {
  if (file === undefined)
    throw new MosaikError('ERR_INVALID_OPTION', 'contexts cannot be saved, because this user has no home directory; set HOME')
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  const next = `${file}.${process.pid}`
  writeFileSync(next, `${JSON.stringify(contexts, undefined, 2)}\n`, { mode: 0o600 })
  chmodSync(next, 0o600)
  renameSync(next, file)
  return file
}
