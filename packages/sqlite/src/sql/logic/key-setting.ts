import { scriptStepOf } from '../../logic/sql-text.ts'
import type { Statement } from '../wire/messages.ts'

/** Time for which a client may write with its keys off before it warns, ms. */
const QUIET_MS = 60_000
export const KEYS_STILL_OFF: string =
  `this SQL client still writes with foreign keys off, over ${QUIET_MS} ms after its PRAGMA foreign_keys = OFF, ` +
  'so its writes are not checked and its deletions do not cascade; run PRAGMA foreign_keys = ON on it'

/** Remembers `PRAGMA foreign_keys` for one client, as a connection would. The members switch the keys on for each command. */
export class KeySetting {
  /** Monotonic time since which the keys are off, or undefined while they are on. */
  #offSince: number | undefined
  #hasWarned = false

  get areOff(): boolean {
    return this.#offSince !== undefined
  }

  switchOff(now: number): void {
    this.#offSince ??= now
  }

  switchOn(): void {
    this.#offSince = undefined
  }

  /** Called for a write. Returns true once, when the keys have been off for so long that the program may have forgotten them. */
  isWarningDue(now: number): boolean {
    if (this.#hasWarned || now - (this.#offSince ?? now) <= QUIET_MS) return false
    this.#hasWarned = true
    return true
  }
}

/** Whether a script that begins with the keys off ends with them on. SQLite ignores the pragma after `BEGIN`. */
export function endsWithKeysOn(script: readonly Statement[]): boolean {
  let hasBegun = false
  let areOn = false
  for (const { sql } of script) {
    const step = scriptStepOf(sql)
    if (step === 'begin' || step === 'commit' || step === 'rollback') hasBegun = step === 'begin'
    else if (!hasBegun && (step === 'keys on' || step === 'keys off')) areOn = step === 'keys on'
  }
  return areOn
}
