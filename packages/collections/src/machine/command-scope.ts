import type { ApplyContext } from '@mosaik/raft'
import type { AppliedWrite, MachineObserver } from './types.ts'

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
   * reader, so it must use only values that no longer change.
   */
  publish(describe: () => AppliedWrite): void {
    this.isTouched = true
    this.observer?.applied?.(describe, this.context)
  }
}
