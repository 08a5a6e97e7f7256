import { readFileSync, realpathSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { hostname } from 'node:os'
import { basename, dirname, extname } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ProgramInfo } from '../net/endpoint.ts'
import { singleLine } from '../log/single-line.ts'
import { MOSAIK_VERSION } from '../version.ts'

/** File names that say nothing about a program; its package or folder does. */
const GENERIC = new Set(['app', 'bin', 'cli', 'index', 'main', 'run', 'server', 'start'])
/** Characters of the program's name and of the host's. */
const MAX_PART = 31

let known: ProgramInfo | undefined

/** The running program, its host and its platform. Read once. */
export function systemProgram(): ProgramInfo {
  known ??= describe()
  return known
}

function describe(): ProgramInfo {
  const file = programFile()
  const manifest = file === undefined ? undefined : manifestOf(file)
  const [host = ''] = systemHostName().split('.')
  return Object.freeze({
    label: `${part(nameOf(file, manifest?.name))}@${part(host)}`,
    version: manifest?.version,
    mosaik: MOSAIK_VERSION,
    platform: `${process.platform} ${process.arch}, node ${process.versions.node}`,
  })
}

/** Returns the name of this machine, or `localhost` where a sandbox denies the system call. */
export function systemHostName(): string {
  try {
    return hostname() || 'localhost'
  } catch {
    return 'localhost'
  }
}

function nameOf(file: string | undefined, packageName: string | undefined): string {
  if (file === undefined) return 'node'
  const name = basename(file, extname(file))
  if (!GENERIC.has(name)) return name
  return packageName === undefined ? basename(dirname(file)) : packageName.replace(/^@[^/]*\//, '')
}

/** Undefined where the program is not a file, as in a REPL. */
function programFile(): string | undefined {
  try {
    return realpathSync(process.argv[1] ?? '')
  } catch {
    return undefined
  }
}

function manifestOf(file: string): { readonly name: string | undefined; readonly version: string | undefined } | undefined {
  try {
    const path = findPackageJSON(pathToFileURL(file))
    if (path === undefined) return undefined
    const { name, version } = JSON.parse(readFileSync(path, 'utf8')) as Readonly<Record<string, unknown>>
    return { name: typeof name === 'string' ? name : undefined, version: typeof version === 'string' ? version : undefined }
  } catch {
    return undefined // nobody's manifest, or a broken one
  }
}

function part(text: string): string {
  return singleLine(text).toWellFormed().slice(0, MAX_PART)
}
