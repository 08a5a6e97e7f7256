import type { TsmFiles } from '@mosaik/tee'

/** How Linux behaves, and what goes wrong. */
export interface KernelOptions {
  readonly provider?: string
  /** Code with which an entry cannot be made. */
  readonly refuses?: string
  /** Others write to the entry, too. */
  readonly isShared?: boolean
  /** What the host of an SNP guest gives. */
  readonly certificates?: Uint8Array
  /** Lowest VMPL for which an SNP guest gets a report. */
  readonly floor?: number
  report?(reportData: Uint8Array): Uint8Array
}

/** configfs-tsm in memory: what is written counts from closing the file on, and the generation tells how often that happened. */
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
