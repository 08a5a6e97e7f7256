import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MosaikError } from '@mosaik/node'

/** A private temporary directory for the databases of one restore. It is created at its first use. */
export class Scratch implements Disposable {
  #directory: string | undefined
  #count = 0

  newPath(): string {
    this.#directory ??= this.#guarded(() => mkdtempSync(join(tmpdir(), 'mosaik-restore-')))
    return join(this.#directory, `${++this.#count}.db`)
  }

  append(path: string, bytes: Uint8Array): void {
    this.#guarded(() => appendFileSync(path, bytes))
  }

  remove(path: string): void {
    rmSync(path, { force: true })
  }

  [Symbol.dispose](): void {
    if (this.#directory !== undefined) rmSync(this.#directory, { recursive: true, force: true })
  }

  #guarded<T>(work: () => T): T {
    try {
      return work()
    } catch (cause) {
      throw scratchFailure(cause)
    }
  }
}

export function scratchFailure(cause: unknown): MosaikError {
  const advice = 'set TMPDIR to a directory with free space for twice the database'
  return new MosaikError(
    'ERR_STORAGE',
    `nothing was changed, since ${tmpdir()} cannot take a copy (${(cause as Error).message}); ${advice}`,
    { cause },
  )
}
