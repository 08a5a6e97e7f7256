import { Argument, InvalidArgumentError, list, Option } from '@mosaik/cli'
import type { ProgramCommand } from '@mosaik/cli'
import { MosaikError } from '@mosaik/node'
import type { Logger } from '@mosaik/node'
import { buildImage, measureBoot, measureFirmware } from '@mosaik/tee-image'
import type { ImageOptions, MachineProfile } from '@mosaik/tee-image'
import { readBytes, readKey } from '../input.ts'
import { printFields } from '../table.ts'

/** Size limit for the files to measure. It is large because an initrd contains a whole system. */
const MAX_BYTES = 2 ** 31

type Pairs = Readonly<Record<string, string>>

interface Options {
  readonly what: 'build' | 'measure'
  readonly firmware?: string
  readonly kernel?: string
  readonly append: string
  readonly profile: Pairs
  readonly initrd?: string
  readonly base?: 'debian' | 'ubuntu' | 'alpine'
  readonly rootfs?: string
  readonly entry?: string
  readonly args: readonly string[]
  readonly env: Pairs
  readonly file: Pairs
  readonly module: readonly string[]
  readonly sshKeys?: string
  readonly packages?: string
  readonly repository: readonly string[]
  readonly repositoryKey: readonly string[]
  readonly snapshot?: string
  readonly lock?: string
  readonly out?: string
}

export const imageCommand: ProgramCommand<Options> = {
  name: 'image',
  description: 'Builds an image for a TDX guest, or computes the registers of a guest that boots the specified files.',
  isLocal: true,
  operands: [new Argument('<what>', 'what to do').choices(['build', 'measure'])],
  flags: [
    new Option('--firmware <file>', 'OVMF with TDX support. For build, the default comes from the distribution'),
    new Option('--kernel <file>', 'Linux with the EFI stub. For build, the default comes from the distribution'),
    new Option('--append <text>', "the kernel's command line").default('console=ttyS0'),
    new Option('--profile <name=value>', 'setting for how QEMU and the firmware measure the guest, like kernel=patched; repeatable')
      .argParser(pair)
      .default({}, 'QEMU 10'),
    new Option('--initrd <file>', 'measure: the initrd'),
    new Option('--base <distribution>', 'build: distribution that the program runs on').choices(['debian', 'ubuntu', 'alpine']),
    new Option('--rootfs <file>', 'build: tar archive of the files in the image, in place of a distribution').conflicts('base'),
    new Option('--entry <file>', 'build: the program, a JavaScript file or an executable'),
    new Option('--args <text>', 'build: argument of the program, repeatable').argParser(list).default([], 'none'),
    new Option('--env <name=value>', 'build: environment variable of the program, repeatable').argParser(pair).default({}, 'none'),
    new Option('--file <path=file>', 'build: additional file and its path in the guest, repeatable').argParser(pair).default({}, 'none'),
    new Option('--module <name>', 'build: kernel module to load, repeatable').argParser(list).default([], 'network and evidence'),
    new Option('--ssh-keys <file>', 'build: public keys whose owners may log in as root'),
    new Option('--packages <directory>', 'build: use the packages in this directory instead of downloading them'),
    new Option('--repository <line>', 'build: where packages are downloaded, like "http://deb.debian.org/debian trixie main", repeatable')
      .argParser(list)
      .default([], "the distribution's"),
    new Option('--repository-key <file>', 'build: public key (PEM) that signs repositories, repeatable')
      .argParser(list)
      .default([], "the distribution's"),
    new Option('--snapshot <time>', "build: snapshot of Ubuntu's archive, like 20260301T030000Z").default(undefined, 'the last full hour'),
    new Option('--lock <file>', 'build: lock file that pins the packages').default(undefined, 'image.lock.json in the directory'),
    new Option('--out <directory>', 'build: directory to write to'),
  ],
  async main({ options, signal, output, logger }) {
    const measurements = options.what === 'build' ? await build(options, signal, logger) : await measure(options)
    printFields(output, options.what === 'build' ? 'built' : 'measured', { measurements })
  },
}

/**
 * Builds a guest image and returns its measurements. Missing options are not checked here, because `buildImage` throws
 * for them.
 */
async function build(options: Options, signal: AbortSignal, logger: Logger): Promise<object> {
  const { rootfs, base = rootfs === undefined ? 'debian' : { rootfs }, repository, repositoryKey, sshKeys } = options
  const image = await buildImage({
    base,
    entry: options.entry,
    args: options.args,
    env: options.env,
    files: options.file,
    modules: options.module,
    sshKeys: sshKeys === undefined ? [] : [await readKey(sshKeys)],
    kernel: options.kernel,
    firmware: options.firmware,
    packages: options.packages,
    repositories: repository.length === 0 ? undefined : repository,
    repositoryKeys: repositoryKey.length === 0 ? undefined : await Promise.all(repositoryKey.map(readKey)),
    snapshot: options.snapshot,
    lock: options.lock,
    output: options.out,
    commandLine: options.append,
    profile: profileOf(options.profile),
    signal,
    logger,
  } as ImageOptions)
  return image.measurements
}

async function measure({ firmware, kernel, initrd, append, profile }: Options): Promise<object> {
  const read = async (name: string, file: string | undefined): Promise<Uint8Array> => {
    if (file === undefined) throw new MosaikError('ERR_INVALID_OPTION', `${name} is missing; set --${name}`)
    return readBytes(file, MAX_BYTES)
  }
  const machine = profileOf(profile)
  const mrtd = measureFirmware(await read('firmware', firmware), machine)
  const boot = { kernel: await read('kernel', kernel), initrd: await read('initrd', initrd), commandLine: append }
  const { rtmr1, rtmr2 } = measureBoot(boot, machine)
  return { mrtd, rtmr1, rtmr2 }
}

/** Converts the `--profile` pairs into a machine profile. `@mosaik/tee-image` validates the names and values later. */
function profileOf({ separator, memory, ...others }: Pairs): MachineProfile {
  return {
    ...others,
    ...(separator !== undefined && { separator: { true: true, false: false }[separator] ?? separator }),
    ...(memory !== undefined && { memory: Number(memory) }),
  } as MachineProfile
}

function pair(text: string, others: Pairs): Pairs {
  const [, name, value] = /^([^=]+)=([^]*)$/.exec(text) ?? []
  if (name === undefined || value === undefined) throw new InvalidArgumentError('Pass a name and a value, like NAME=value.')
  return { ...others, [name]: value }
}
