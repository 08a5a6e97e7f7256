import { distributions } from '../logic/distributions.ts'
import { put } from '../logic/tree.ts'
import type { FileTree } from '../logic/tree.ts'
import type { FileEntry } from '../wire/cpio.ts'
import { selectModules } from './modules.ts'
import { collectPackages } from './packages.ts'
import type { PackageOptions } from './packages.ts'

/** The base system of an image, to which the program is added. */
export interface Base {
  readonly files: FileTree
  /** The kernel, or undefined if no package contains one. The same applies to `firmware`. */
  readonly kernel: Uint8Array | undefined
  readonly firmware: Uint8Array | undefined
  /** Kernel modules to load. */
  readonly modules: readonly string[]
}

export interface DistributionOptions extends Omit<PackageOptions, 'names'> {
  readonly base: keyof typeof distributions
  readonly modules: readonly string[]
  readonly hasSsh: boolean
}

const KERNEL = /^boot\/vmlinuz/
const MODULES = /^(?:usr\/)?lib\/modules\//
const FIRMWARE = 'usr/share/ovmf/OVMF.fd'
const NOT_NEEDED = /^usr\/share\/(?:bug|doc|info|lintian|locale|man)\//

const link = (target: string): FileEntry => ({ kind: 'link', mode: 0o777, data: Buffer.from(target) })
const text = (content: string): FileEntry => ({ kind: 'file', mode: 0o644, data: Buffer.from(content) })

/**
 * The directories and program symlinks that exist in every image, regardless of its distribution. Symlinks for the
 * shell's other commands are created when the guest starts.
 */
const SKELETON: readonly (readonly [string, FileEntry])[] = [
  ['bin', link('usr/bin')],
  ['sbin', link('usr/bin')],
  ['lib', link('usr/lib')],
  ['lib64', link('usr/lib64')],
  ['usr/sbin', link('bin')],
  ['usr/bin/sh', link('busybox')],
  ['tmp', { kind: 'directory', mode: 0o1777, data: new Uint8Array() }],
  ['root', { kind: 'directory', mode: 0o700, data: new Uint8Array() }],
  ['etc/passwd', text('root:x:0:0:root:/root:/bin/sh\n')],
  ['etc/group', text('root:x:0:\n')],
]

/**
 * Assembles a minimal system from a distribution's packages. It has just enough to start a program: a shell, a kernel
 * with its modules, and firmware.
 */
export async function readDistribution(options: DistributionOptions): Promise<Base> {
  const { packages, ssh } = distributions[options.base]
  const files: FileTree = new Map(SKELETON)
  const kernelFiles = new Map<string, FileEntry>()
  let firmware: Uint8Array | undefined
  for (const unpacked of await collectPackages({ ...options, names: options.hasSsh ? [...packages, ssh] : packages })) {
    const image = unpacked.files.get(FIRMWARE)
    firmware ??= image?.data
    // Take nothing else from the firmware package: its other files are firmware for other kinds of machine.
    if (image !== undefined) continue
    for (const [path, file] of unpacked.files) {
      if (KERNEL.test(path) || MODULES.test(path)) kernelFiles.set(path, file)
      else if (file.kind !== 'directory' && !path.startsWith('boot/') && !NOT_NEEDED.test(path)) put(files, path, file)
    }
  }
  const modules = await selectModules(kernelFiles, options.modules)
  for (const [path, file] of modules.files) put(files, path, file)
  const kernel = [...kernelFiles.keys()].find((path) => KERNEL.test(path))
  return { files, firmware, modules: modules.names, kernel: kernel === undefined ? undefined : kernelFiles.get(kernel)?.data }
}
