import type { TsmFiles } from '@mosaik/tee'

/** Behaviour and faults of the fake kernel. */
export interface KernelOptions {
  readonly provider?: string
  /** Error code with which creating an entry fails. */
  readonly refuses?: string
  /** Whether another process also writes to the entry. */
  readonly isShared?: boolean
  /** The certificate table that the host gives an SNP guest. */
  readonly certificates?: Uint8Array
  /** Lowest VMPL for which an SNP guest gets a report. */
  readonly floor?: number
  report?(reportData: Uint8Array): Uint8Array
}

/** An in-memory configfs-tsm. A write takes effect when its file is closed, and `generation` counts these writes. */
export function fakeKernel(options: KernelOptions = {}): { readonly files: TsmFiles; readonly entries: ReadonlyMap<string, unknown> } {
  const { provider = 'tdx_guest', floor = 0, refuses, isShared = false, certificates = new Uint8Array(), report = (data) => data } = options
  const entries = new Map<string, { generation: number; level: number; input: Uint8Array | undefined }>()
  const fail = (code: string): never => {
    throw Object.assign(new Error(`${code}: refused`), { code })
  }
  const parts = (path: string): [string, string] => [path.slice(0, path.lastIndexOf('/')), path.slice(path.lastIndexOf('/') + 1)]
  const files: TsmFiles = {
    mkdir: async (path) => {
      if (refuses !== undefined) fail(refuses)
      if (entries.has(path)) fail('EEXIST')
      entries.set(path, { generation: 0, level: 0, input: undefined })
    },
    rmdir: async (path) => void (entries.delete(path) || fail('ENOENT')),
    writeFile: async (path, data) => {
      const entry = entries.get(parts(path)[0]) ?? fail('ENOENT')
      if (parts(path)[1] === 'privlevel') entry.level = Number(Buffer.from(data).toString())
      else entry.input = Uint8Array.from(data)
      entry.generation += isShared ? 2 : 1
    },
    readFile: async (path) => {
      const [directory, name] = parts(path)
      const { generation, level, input } = entries.get(directory) ?? fail('ENOENT')
      if (name === 'provider') return Buffer.from(`${provider}\n`)
      if (name === 'generation') return Buffer.from(`${generation}\n`)
      if (name === 'auxblob') return certificates
      if (name === 'privlevel_floor') return Buffer.from(`${floor}\n`)
      if (level !== floor) fail('EINVAL')
      return report(input ?? fail('EINVAL'))
    },
  }
  return { files, entries }
}
