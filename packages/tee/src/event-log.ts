import { refuserOf } from './logic/refusal.ts'
import { sha384 } from './pki/signature.ts'
import { readEventLog } from './wire/event-log.ts'

/**
 * An event in a guest's boot log. When the event happened, its digest was hashed into one of the guest's measurement
 * registers. This is called extending the register.
 */
export interface LoggedEvent {
  /** Number of the register, from 0 for RTMR0 to 3 for RTMR3. */
  readonly register: number
  /** Event type, as defined by the TCG PC Client specification. */
  readonly type: number
  /** The event's SHA-384 digest, as hex. This is the value that was hashed into the measurement register. */
  readonly digest: string
  readonly data: Uint8Array
}

/** Values of the measurement registers, computed by replaying an event log. */
export interface ReplayedLog {
  readonly rtmr0: string
  readonly rtmr1: string
  readonly rtmr2: string
  readonly rtmr3: string
  /** All events except informational ones (EV_NO_ACTION). */
  readonly events: readonly LoggedEvent[]
}

const NO_ACTION = 3
const REGISTERS = 4

/**
 * Computes the measurement registers by replaying the event log of a TDX guest (`/sys/firmware/acpi/tables/data/CCEL`).
 * If the results equal the registers in a verified quote, all digests in the log are authentic.
 *
 * Throws `ERR_ATTESTATION` (`malformed`) for an invalid log.
 */
export function replayEventLog(log: Uint8Array): ReplayedLog {
  const events = readEventLog(log)
    .filter(({ type }) => type !== NO_ACTION)
    .map(({ index, data, ...event }) => ({ register: index - 1, ...event, data: new Uint8Array(data) }))
  const registers = Array.from({ length: REGISTERS }, (): Uint8Array => new Uint8Array(48))
  for (const { register, digest } of events) {
    const value =
      registers[register] ??
      refuserOf('tdx', 'event log')('malformed', `an event names register ${register + 1}; expected 1 to ${REGISTERS}`)
    registers[register] = sha384(value, Buffer.from(digest, 'hex'))
  }
  const [rtmr0 = '', rtmr1 = '', rtmr2 = '', rtmr3 = ''] = registers.map((register) => register.toHex())
  return { rtmr0, rtmr1, rtmr2, rtmr3, events }
}
