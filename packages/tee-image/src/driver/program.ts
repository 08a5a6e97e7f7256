import { access, readFile, readlink, realpath } from 'node:fs/promises'
import { MosaikError } from '@mosaik/core'
import type { FileEntry } from '../wire/cpio.ts'
import { isForeign, readLinkage } from '../wire/elf.ts'

/** The files that a program needs, and the command that starts it in the guest. */
export interface GuestProgram {
  readonly files: ReadonlyMap<string, FileEntry>
  /** The program's shared libraries, copied from this machine. */
  readonly libraries: ReadonlyMap<string, FileEntry>
  readonly command: readonly string[]
}

const ENTRY = 'usr/lib/mosaik/program'
const NODE = 'usr/lib/mosaik/node'
const SCRIPT = /\.(?:[cm]?[jt]s)$/
/** Where Linux distributions keep libraries for x86-64. */
const LIBRARIES = ['/lib/x86_64-linux-gnu', '/usr/lib/x86_64-linux-gnu', '/lib64', '/usr/lib64', '/lib', '/usr/lib']

/**
 * Collects the files that the guest needs to run the program `entry`, which is an executable or a JavaScript file. For
 * a JavaScript file, the currently running Node.js binary is included.
 */
export async function readProgram(entry: string): Promise<GuestProgram> {
  const script = SCRIPT.exec(entry)?.[0]
  const path = `${ENTRY}${script ?? ''}`
  const data = await readEntry(entry)
  const files = new Map<string, FileEntry>([[path, { kind: 'file', mode: 0o755, data }]])
  const program = script === undefined ? data : await readNode()
  if (script !== undefined) files.set(NODE, { kind: 'file', mode: 0o755, data: program })
  if (isForeign(program)) {
    const what = script === undefined ? 'entry' : 'the Node.js binary that runs this build'
    throw new MosaikError('ERR_INVALID_OPTION', `${what} is not a program for x86-64, the architecture of TDX guests`)
  }
  const libraries = new Map<string, FileEntry>()
  await addLibraries(libraries, program)
  return { files, libraries, command: script === undefined ? [`/${path}`] : [`/${NODE}`, `/${path}`] }
}

async function readEntry(entry: string): Promise<Uint8Array> {
  try {
    return await readFile(entry)
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `the entry program cannot be read: ${(cause as Error).message}`, { cause })
  }
}

async function readNode(): Promise<Uint8Array> {
  try {
    return await readFile(await readlink('/proc/self/exe'))
  } catch (cause) {
    const message = "entry is a JavaScript file, so this host's Node.js is copied into the image; run the build on Linux"
    throw new MosaikError('ERR_INVALID_OPTION', message, { cause })
  }
}

async function addLibraries(files: Map<string, FileEntry>, program: Uint8Array): Promise<void> {
  const { interpreter, needed } = readLinkage(program) ?? { interpreter: undefined, needed: [] }
  const paths = [...(interpreter === undefined ? [] : [interpreter]), ...(await Promise.all(needed.map(findLibrary)))]
  for (const path of paths) {
    const name = path.slice(1)
    if (files.has(name)) continue
    const data = await readFile(await realpath(path))
    files.set(name, { kind: 'file', mode: 0o755, data })
    await addLibraries(files, data)
  }
}

async function findLibrary(name: string): Promise<string> {
  for (const directory of LIBRARIES) {
    const path = `${directory}/${name}`
    const isThere = await access(path).then(
      () => true,
      () => false,
    )
    if (isThere) return path
  }
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `the entry program needs the library ${name}, which is in none of ${LIBRARIES.join(', ')}; install it, or link statically`,
  )
}
