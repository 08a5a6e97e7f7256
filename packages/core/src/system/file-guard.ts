import { besidePool } from './file-threads.ts'

type FileStatus = Record<'dev' | 'ino' | 'ctimeNs', bigint | string>

/** Resolution of file timestamps: a directory can change twice within this time and keep the same timestamp. */
const TIMESTAMP_MS = 50
/**
 * Maximum time for which `verify` may skip checking the files, ms.
 *
 * To save work, `verify` skips the check while the directory's timestamp is unchanged. But a very coarse timestamp can
 * hide a change, so after this time the files are checked anyway.
 */
const RECHECK_MS = 1_000
/** After a burst of checks, `verifyPaced` makes one in this many ms. */
const PACE = { burst: 100, ms: 20 }

/**
 * Detects that a directory, or files in it, were deleted, moved or replaced. That would otherwise go unnoticed, because
 * writes to an open file still succeed.
 */
export class FileGuard {
  readonly #directory: string
  readonly #checkAlso: () => Promise<void>
  /** Device and inode of each path when it was first seen. */
  #identities = new Map<string, string>()
  /** The last check of the files: `at` is when it ran, and `ctimeNs` is the directory's ctime at that moment. */
  #checked: { readonly ctimeNs: bigint | string; readonly at: number } | undefined
  /** Monotonic time at which the checks so far would have ended at their pace. */
  #pacedUntil = -Infinity

  /** `checkAlso` is an additional check that runs whenever the files are checked. */
  constructor(directory: string, checkAlso: () => Promise<void>) {
    this.#directory = directory
    this.#checkAlso = checkAlso
  }

  /**
   * Rejects if the directory or one of `paths` was deleted, moved or replaced since an earlier call. Costs a single
   * `stat` if the directory is unchanged or `paths` is empty.
   */
  async verify(paths: readonly string[]): Promise<void> {
    const at = Date.now()
    const directory = await this.#stat(this.#directory)
    this.#identities.set(this.#directory, identityOf(directory))
    if (paths.length === 0) return
    const checked = this.#checked
    if (checked?.ctimeNs === directory.ctimeNs && Math.abs(at - checked.at) < RECHECK_MS) return
    const files = await Promise.all(paths.map(async (path) => [path, identityOf(await this.#stat(path))] as const))
    await this.#checkAlso()
    this.#identities = new Map([[this.#directory, identityOf(directory)], ...files])
    this.#checked = Math.abs(at - Number(directory.ctimeNs) / 1e6) > TIMESTAMP_MS ? { ctimeNs: directory.ctimeNs, at } : undefined
  }

  /**
   * Like `verify`, for a log that is written hundreds of times a second. A removal loses the earlier writes as well, so it
   * need not be noticed at the very next one.
   */
  async verifyPaced(paths: readonly string[]): Promise<void> {
    const now = performance.now()
    if (this.#pacedUntil > now + PACE.burst * PACE.ms && paths.every((path) => this.#identities.has(path))) return
    const until = Math.min(Math.max(this.#pacedUntil, now), now + PACE.burst * PACE.ms) + PACE.ms
    this.#pacedUntil = -Infinity // stays if the check fails
    await this.verify(paths)
    this.#pacedUntil = until
  }

  async #stat(path: string): Promise<FileStatus> {
    const found = await besidePool<FileStatus>('stat', path, { bigint: true }).catch((cause: NodeJS.ErrnoException) => {
      throw cause.code === 'ENOENT' || cause.code === 'ENOTDIR' ? changed(path, 'deleted or moved', cause) : cause
    })
    const known = this.#identities.get(path)
    if (known !== undefined && known !== identityOf(found)) throw changed(path, 'replaced')
    return found
  }
}

function identityOf({ dev, ino }: FileStatus): string {
  return `${dev} ${ino}`
}

function changed(path: string, how: string, cause?: unknown): Error {
  return new Error(`${path} was ${how} while it was in use (stop a node before you change its files)`, { cause })
}
