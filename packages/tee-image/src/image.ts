import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type ApplicationLogger, MosaikError, silentLogger, type WaitOptions } from '@mosaik/core'
import { check, componentLogger, loggerFor } from '@mosaik/core/internal'
import { systemClock, systemHttp } from '@mosaik/core/system'
import { type Base, readDistribution } from './driver/distribution.ts'
import { readProgram } from './driver/program.ts'
import { readKeys } from './driver/repository.ts'
import { readRootfs } from './driver/unpack.ts'
import { type Distribution, distributions } from './logic/distributions.ts'
import { DHCP_SCRIPT, dhcpScript, initScript } from './logic/init.ts'
import { launcherScript } from './logic/launcher.ts'
import { atSnapshot, checkSnapshot, latestSnapshot } from './logic/snapshot.ts'
import { addDirectories, put, putIfAbsent, type FileTree } from './logic/tree.ts'
import { measureBoot, measureFirmware } from './measure.ts'
import { checkProfile, type MachineProfile } from './profile.ts'
import { type FileEntry, writeCpio } from './wire/cpio.ts'

export interface ImageOptions extends WaitOptions {
  /**
   * The system on which the program runs. Name a distribution to get its smallest system (shell, kernel, firmware).
   * Alternatively, pass a tar archive of the guest's files as `rootfs`. That archive must include a shell and `mount`.
   */
  base: 'debian' | 'ubuntu' | 'alpine' | { readonly rootfs: string }
  /** The program: a JavaScript file, or an executable for x86-64. */
  entry: string
  /** Directory to write to; created if needed. */
  output: string
  /**
   * Path of a Linux kernel that was built with the EFI stub. Default: the distribution's kernel. Required if `base` is
   * a `rootfs`.
   */
  kernel?: string
  /**
   * Path of an OVMF (UEFI firmware) file with TDX support. Default: the distribution's firmware. Required if `base` is
   * a `rootfs`.
   */
  firmware?: string
  args?: readonly string[]
  env?: Readonly<Record<string, string>>
  /** Additional files, as a map from the path in the guest to the path on this host. */
  files?: Readonly<Record<string, string>>
  /** Kernel modules to load before the program starts. With `rootfs`, the archive must contain them. */
  modules?: readonly string[]
  /**
   * Public keys, as in `authorized_keys`, whose owners may log in as root. Anyone who can log in can change what the
   * guest runs. Default: none.
   */
  sshKeys?: readonly string[]
  /** Directory that contains all packages (`.deb`, `.apk`) of the image. If set, nothing is downloaded. */
  packages?: string
  /**
   * Repositories to download packages from: lines like `http://deb.debian.org/debian trixie main`, or only the URL for
   * Alpine. Default: the distribution's own.
   */
  repositories?: readonly string[]
  /** Public keys (RSA, PEM) that sign the repositories' indexes. Default: the distribution's. */
  repositoryKeys?: readonly string[]
  /**
   * For Ubuntu only: the time of the archive snapshot to download packages from, like `20260301T030000Z`. Default: the
   * last full hour, if the distribution's own repositories are used.
   *
   * The snapshot also applies to the URLs in `repositories` and in a lock file. Any of them that points to Ubuntu's
   * current archive is changed to point to the snapshot.
   */
  snapshot?: string
  /** Lock file that pins the packages; created if it does not exist. Default: `image.lock.json` in `output`. */
  lock?: string
  /** The kernel's command line. Default `console=ttyS0`. */
  commandLine?: string
  /** Number of virtual CPUs. Default 2. */
  cpus?: number
  /** Memory of the guest, in bytes. Default 2 GiB. */
  memory?: number
  /**
   * Describes how the guest is measured at boot, which depends on the versions of QEMU and the firmware. Default: the
   * behaviour of QEMU 10 with the distribution's firmware.
   */
  profile?: MachineProfile
  /** Receives progress messages about downloads. Default: nothing is logged. */
  logger?: ApplicationLogger
}

/**
 * A built image: the paths of its files, and the measurements that a guest will have after booting it. Use the
 * measurements in a policy: `tdx: { measurements: image.measurements }`.
 */
export interface Image {
  readonly kernel: string
  readonly initrd: string
  readonly firmware: string
  readonly launcher: string
  readonly commandLine: string
  readonly measurements: { readonly mrtd: string; readonly rtmr1: string; readonly rtmr2: string }
}

const OPTIONS: readonly string[] = [
  'base',
  'entry',
  'output',
  'kernel',
  'firmware',
  'args',
  'env',
  'files',
  'modules',
  'sshKeys',
  'packages',
  'repositories',
  'repositoryKeys',
  'snapshot',
  'lock',
  'commandLine',
  'cpus',
  'memory',
  'profile',
  'logger',
  'signal',
] satisfies (keyof ImageOptions)[]
const VARIABLE = /^[A-Za-z_]\w*$/

/**
 * Writes an image that boots a program as a TDX guest. The image consists of a kernel, an initrd, firmware, a launcher
 * for QEMU, and `measurements.json`.
 *
 * The build is reproducible: the same input results in the same bytes. If the image uses packages of a Linux
 * distribution, the lock file `image.lock.json` pins them.
 *
 * Throws `ERR_INVALID_OPTION` for invalid options and files, and `ERR_UNREACHABLE` if a package cannot be downloaded.
 * Throws `ERR_PACKAGE` if a package is not signed as expected or does not match the lock file.
 */
export async function buildImage(options: ImageOptions): Promise<Image> {
  const unknown = Object.keys(check.options('options', options)).find((name) => !OPTIONS.includes(name))
  if (unknown !== undefined) {
    throw new MosaikError('ERR_INVALID_OPTION', `buildImage has no option ${JSON.stringify(unknown)}; it takes ${OPTIONS.join(', ')}`)
  }
  const commandLine = check.text('commandLine', options.commandLine, { min: 0, default: 'console=ttyS0' })
  const cpus = check.integer('cpus', options.cpus, { min: 1, max: 4096, default: 2 })
  const profile = profileOf(options)
  const output = check.text('output', options.output)
  const base = await readBase(options, output)
  const [kernel, firmware] = await Promise.all([
    base.kernel ?? readInput('kernel', options.kernel),
    base.firmware ?? readInput('firmware', options.firmware),
  ])
  const initrd = writeCpio(await filesOf(base, options))
  options.signal?.throwIfAborted()
  const { rtmr1, rtmr2 } = measureBoot({ kernel, initrd, commandLine }, profile)
  const measurements = { mrtd: measureFirmware(firmware, profile), rtmr1, rtmr2 }
  const at = (name: string): string => join(output, name)
  await mkdir(output, { recursive: true })
  await Promise.all([
    writeFile(at('kernel'), kernel),
    writeFile(at('initrd'), initrd),
    writeFile(at('firmware.fd'), firmware),
    writeFile(at('measurements.json'), `${JSON.stringify(measurements, undefined, 2)}\n`),
    writeFile(at('launch.sh'), launcherScript({ commandLine, cpus, memory: profile.memory })),
  ])
  await chmod(at('launch.sh'), 0o755)
  return { kernel: at('kernel'), initrd: at('initrd'), firmware: at('firmware.fd'), launcher: at('launch.sh'), commandLine, measurements }
}

function profileOf({ base, profile, memory }: ImageOptions): Required<MachineProfile> {
  const usual = typeof base === 'string' ? distributionOf(base).profile : {}
  return checkProfile({ ...usual, ...profile, ...(memory !== undefined && { memory }) })
}

async function readBase(options: ImageOptions, output: string): Promise<Base> {
  const { base, modules = [], sshKeys = [], signal } = options
  const now = systemClock.now()
  const snapshot = checkSnapshot(options.snapshot, now)
  if (snapshot !== undefined && base !== 'ubuntu')
    throw new MosaikError('ERR_INVALID_OPTION', "the option snapshot is set, but applies only to the base 'ubuntu'; remove it")
  if (typeof base !== 'string')
    return { files: await readRootfs(check.text('base.rootfs', base?.rootfs)), kernel: undefined, firmware: undefined, modules }
  const { repositories, keys } = distributionOf(base)
  const found = await readDistribution({
    base,
    modules,
    hasSsh: sshKeys.length > 0,
    lock: check.text('lock', options.lock, { default: join(output, 'image.lock.json') }),
    given: check.text('packages', options.packages, { default: undefined }),
    cacheDirectory: join(output, 'packages'),
    repositories: options.repositories ?? repositories.map((line) => atSnapshot(line, snapshot ?? latestSnapshot(now))),
    snapshot,
    archive: { http: systemHttp, keys: readKeys(options.repositoryKeys, keys), ...(signal !== undefined && { signal }) },
    logger: componentLogger(loggerFor(options.logger ?? silentLogger), 'mosaik:tee-image'),
  })
  return {
    ...found,
    kernel: options.kernel === undefined ? found.kernel : undefined,
    firmware: options.firmware === undefined ? found.firmware : undefined,
  }
}

/** Collects all files of the initrd. */
async function filesOf(
  { files: tree, modules }: Base,
  { entry, args = [], env = {}, files = {}, sshKeys = [] }: ImageOptions,
): Promise<FileTree> {
  const wrong = Object.keys(env).find((name) => !VARIABLE.test(name))
  if (wrong !== undefined)
    throw new MosaikError('ERR_INVALID_OPTION', `env has the name ${JSON.stringify(wrong)}, which is not a valid environment variable name`)
  const program = await readProgram(check.text('entry', entry))
  for (const [path, file] of program.files) put(tree, path, file)
  // Do not overwrite libraries that the image already has. The image's own programs need them, and the build machine's
  // copies may be older.
  for (const [path, file] of program.libraries) putIfAbsent(tree, path, file)
  for (const [path, source] of Object.entries(files)) put(tree, path, fileOf(await readInput(`files[${path}]`, source)))
  put(tree, DHCP_SCRIPT, fileOf(Buffer.from(dhcpScript), 0o755))
  if (sshKeys.length > 0) put(tree, 'root/.ssh/authorized_keys', fileOf(Buffer.from(`${sshKeys.join('\n')}\n`), 0o600))
  const script = initScript({ command: [...program.command, ...args], env, modules, hasSsh: sshKeys.length > 0 })
  put(tree, 'init', fileOf(Buffer.from(script), 0o755))
  addDirectories(tree)
  return tree
}

function distributionOf(base: string): Distribution {
  return distributions[check.oneOf('base', base, Object.keys(distributions) as (keyof typeof distributions)[])]
}

function fileOf(data: Uint8Array, mode = 0o644): FileEntry {
  return { kind: 'file', mode, data }
}

async function readInput(name: string, path: string | undefined): Promise<Uint8Array> {
  const file = check.text(name, path)
  try {
    return await readFile(file)
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `${name} cannot be read: ${(cause as Error).message}`, { cause })
  }
}
