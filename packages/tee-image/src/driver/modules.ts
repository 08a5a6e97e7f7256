import { MosaikError } from '@mosaik/core'
import type { FileEntry } from '../wire/cpio.ts'
import { decompressed } from './unpack.ts'

interface Module {
  /** Path of the uncompressed module, relative to the directory of the kernel version. */
  readonly file: string
  readonly data: Uint8Array
  readonly needs: readonly string[]
}

const MODULE = /^((?:usr\/)?lib\/modules\/[^/]+)\/(.*?([^/]+)\.ko)(?:\.\w+)?$/
const NEEDS = /\0depends=([^\0]*)\0/

/**
 * Kernel modules that a guest needs for networking and for attestation reports. A kernel may have some of them built
 * in.
 */
const USUAL = ['virtio_pci', 'virtio_net', 'af_packet', 'tdx_guest']

export interface SelectedModules {
  readonly files: ReadonlyMap<string, FileEntry>
  /** Names of the modules that the guest has to load. Modules built into the kernel are not listed. */
  readonly names: readonly string[]
}

/**
 * Selects the kernel modules for an image: the default ones, those in `names`, and their dependencies. `kernel` holds
 * the kernel's files by path. The result also includes the index that `modprobe` reads.
 *
 * The modules are decompressed, because not every `modprobe` supports the compression of every distribution. Throws
 * `ERR_INVALID_OPTION` for a module that the kernel does not have.
 */
export async function selectModules(kernel: ReadonlyMap<string, FileEntry>, names: readonly string[]): Promise<SelectedModules> {
  const found = new Map<string, readonly [path: string, directory: string, file: string]>()
  for (const path of kernel.keys()) {
    const [, directory = '', file = '', name] = MODULE.exec(path) ?? []
    if (name !== undefined) found.set(keyOf(name), [path, directory, file])
  }
  const [first] = found.values()
  if (first === undefined) return { files: new Map(), names }
  const [, directory] = first
  const builtIn = kernel.get(`${directory}/modules.builtin`) ?? { kind: 'file', mode: 0o644, data: new Uint8Array() }
  const isBuiltIn = new Set(
    Buffer.from(builtIn.data)
      .toString()
      .split('\n')
      .map((line) => keyOf(line.replace(/^.*\/|\.ko$/g, ''))),
  )
  const unknown = names.find((name) => !found.has(keyOf(name)) && !isBuiltIn.has(keyOf(name)))
  if (unknown !== undefined)
    throw new MosaikError('ERR_INVALID_OPTION', `the modules option names ${unknown}, which the kernel does not have`)

  const modules = new Map<string, Module>()
  const loaded = [...new Set([...USUAL, ...names].map(keyOf))].filter((name) => found.has(name))
  const wanted = new Set(loaded)
  // Dependencies are added to `wanted` during the loop, and are visited too.
  for (const name of wanted) {
    const [path, , file] = found.get(name) ?? []
    if (path === undefined || file === undefined) continue // The module is built into the kernel.
    const data = await decompressed(kernel.get(path)?.data ?? new Uint8Array())
    const needs = (NEEDS.exec(Buffer.from(data).toString('latin1'))?.[1] ?? '')
      .split(',')
      .filter((one) => one !== '')
      .map(keyOf)
    modules.set(name, { file, data, needs })
    for (const one of needs) wanted.add(one)
  }
  const fileOf = (data: Uint8Array): FileEntry => ({ kind: 'file', mode: 0o644, data })
  const files = Array.from(modules.values(), ({ file, data }) => [`${directory}/${file}`, fileOf(data)] as const)
  const lists = [
    [`${directory}/modules.dep`, fileOf(Buffer.from(dependencyList(modules)))],
    [`${directory}/modules.builtin`, builtIn],
  ] as const
  return { files: new Map([...files, ...lists]), names: loaded }
}

/** Generates `modules.dep`, which lists each module with all its dependencies in reverse load order. */
function dependencyList(modules: ReadonlyMap<string, Module>): string {
  const lines = Array.from(modules.values(), (module) => {
    const order = new Set<Module>()
    const visit = (one: Module): void => {
      for (const name of one.needs) {
        const needed = modules.get(name)
        if (needed !== undefined && !order.has(needed)) visit(needed)
      }
      order.add(one)
    }
    visit(module)
    const needed = [...order].slice(0, -1).toReversed()
    return `${module.file}:${needed.map(({ file }) => ` ${file}`).join('')}\n`
  })
  return lines.toSorted().join('')
}

/** Normalises a module name, in which dashes and underscores are equivalent. */
function keyOf(name: string): string {
  return name.replaceAll('-', '_')
}
