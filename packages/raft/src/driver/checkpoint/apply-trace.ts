import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'
import type { Logger } from '@mosaik/core'
import { type EntryName, formatEntryName, parseEntryName } from '../../logic/entry-name.ts'
import type { Steps } from '../../merging.ts'
import { hasCode, thrownText } from '../../storage/errors.ts'

const RECORD_BYTES = 100

/**
 * A file with the name of the entry that is being applied. Its writes are synchronous, because the event loop may never
 * run again, and are not synced, because they need to outlast only the process. A member also works without it.
 */
export class ApplyTrace {
  readonly #path: string
  readonly #logger: Logger
  #fd: number | undefined
  #isClosed = false

  constructor(directory: string, logger: Logger) {
    this.#path = `${directory}/applying`
    this.#logger = logger
  }

  /** Returns the entry within which the last process has ended, if it was traced. */
  read(): EntryName | undefined {
    try {
      return parseEntryName(readFileSync(this.#path, 'latin1'))
    } catch (error) {
      if (!hasCode(error, 'ENOENT')) this.#giveUp(error)
      return undefined
    }
  }

  during<Result>(name: EntryName, work: () => Result): Result {
    this.#write(formatEntryName(name))
    try {
      return work()
    } finally {
      this.#write('')
    }
  }

  /** Traces each of an entry's further steps, but not the waits between them. */
  *duringSteps(name: EntryName, steps: Steps<void>): Steps<void> {
    while (this.during(name, () => steps.next()).done !== true) yield
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    try {
      if (this.#fd !== undefined) closeSync(this.#fd)
    } catch (error) {
      this.#giveUp(error)
    }
  }

  #write(text: string): void {
    if (this.#isClosed) return
    try {
      this.#fd ??= openSync(this.#path, 'w', 0o600)
      writeSync(this.#fd, text.padEnd(RECORD_BYTES), 0)
    } catch (error) {
      this.#giveUp(error)
    }
  }

  #giveUp(error: unknown): void {
    this.#logger.warn('%s cannot be used, so the next start cannot name a stuck entry; check the disk: %s', this.#path, thrownText(error))
    this.close()
  }
}
