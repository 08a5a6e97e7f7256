import type { ApplyContext } from '@mosaik/raft'
import type { AppliedWrite, MachineObserver } from './types.ts'

/** Maximum number of changes buffered for a slow reader of `changes()`. Beyond it, the reader gets `lagged`. */
export const CHANGES_BACKLOG = 4_096

/** Gives methods and time hooks access to the command that is being applied. */
export class CommandScope {
  /** Log position of the command. The machine sets this and resets `isTouched` before each command. */
  context!: ApplyContext
  observer: MachineObserver | undefined
  isTouched = false

  /** Whether anyone reads `changes()`. If not, a method may call `touch` instead of preparing a change. */
  get hasReaders(): boolean {
    return this.observer?.applied !== undefined
  }

  /** Records that the command has changed what readers see, so that `version` changes even for housekeeping. */
  touch(): void {
    this.isTouched = true
  }

  /**
   * Adds a change to `changes()`, which gives it `type: 'write'` and the version. `describe` is called later, once per
   * reader, so it must use only values that no longer change. A command with more than `CHANGES_BACKLOG` changes may
   * publish only that many last ones, and pass the number of the others as `skipped` with the first.
   */
  publish(describe: () => AppliedWrite, skipped?: number): void {
    this.isTouched = true
    this.observer?.applied?.(describe, this.context, skipped)
  }
}
