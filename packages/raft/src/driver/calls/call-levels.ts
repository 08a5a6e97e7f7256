import { MosaikError, type PeerId } from '@mosaik/core'
import { COMMAND_LEVEL } from '../../logic/level.ts'
import type { Upgrade } from '../../logic/messages.ts'
import type { CommandSealer } from '../../wire/run-codec.ts'
import type { DriverContext } from '../context.ts'
import type { PendingCall } from './call.ts'

type AnyCall = PendingCall<unknown>

const CALL_WAITS =
  'a call waits, because the member %s runs an older release of Mosaik or has the option compatibleWith; upgrade or stop that member, or remove the option'

/**
 * Fits this member's calls to the group's level. It also keeps the *parked* calls: those that an older member prevents.
 * They have no place in the client session, so they delay neither later calls nor the session's low-water mark.
 */
export class CallLevels {
  readonly #context: DriverContext
  readonly #sealer: CommandSealer
  /** The parked calls in call order, each with the level that it waits for. */
  readonly parked: Map<AnyCall, number> = new Map()
  /** The member that the leader named in its latest refusal. */
  older: PeerId | undefined
  #hasWarned = false

  constructor(context: DriverContext, sealer: CommandSealer) {
    this.#context = context
    this.#sealer = sealer
  }

  /** Notes the level of a new call. Parks it and returns true if it would otherwise overtake a parked call of its level. */
  parksNew(call: AnyCall): boolean {
    const { gate, env } = this.#context
    if (gate.level >= COMMAND_LEVEL) return false
    call.level = env.machine.levelOf(call.commands)
    if (this.parked.size === 0) return false
    const awaited = this.fit(call)
    if (awaited?.cause !== 'write' || awaited.level < (this.parked.values().next().value as number)) return false
    this.park(call, awaited.level)
    return true
  }

  /**
   * Returns the upgrade that the leader must grant or refuse before `call` can be proposed, if there is one. Replaces
   * the call's commands with their fallbacks if the group is known to be below their level.
   */
  fit(call: AnyCall): Upgrade | undefined {
    const { gate, env } = this.#context
    if (gate.level >= (call.level ?? COMMAND_LEVEL)) return undefined
    const { session, number, lowWater, payloads } = call.data.open()
    call.level ??= env.machine.levelOfEncoded(payloads)
    if (call.level <= gate.level) return undefined
    if (call.level === 1) return { cause: 'write', level: 1 }
    const older = env.machine.fallbackOf(payloads, gate.level)
    if (older.level > gate.level) return { cause: 'write', level: older.level }
    if (!gate.wasRefused(call.level)) return { cause: 'preference', level: call.level }
    call.data = this.#sealer.seal(session, number, lowWater, older.payloads)
    call.level = older.level
    return undefined
  }

  park(call: AnyCall, level: number): void {
    this.parked.set(call, level)
    if (!this.#hasWarned) this.#context.env.logger.warn(CALL_WAITS, this.older)
    this.#hasWarned = true
  }

  unsupported({ commands }: AnyCall): MosaikError {
    const message = `the member ${this.older} runs an older release of Mosaik that cannot apply this write, so nothing was sent; upgrade or stop that member. The option compatibleWith makes a member count as older`
    return new MosaikError('ERR_UNSUPPORTED', message, { commands })
  }
}
