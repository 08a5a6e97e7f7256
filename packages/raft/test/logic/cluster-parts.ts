import { uniqueId } from '@mosaik/core'
import type { HardState } from '../../src/logic/effects.ts'
import type { CommandsData, Entry } from '../../src/logic/entry.ts'
import { hasMergeName } from '../../src/logic/lineage/unmerged.ts'
import type { Message } from '../../src/logic/messages.ts'
import { type CoreOptions, DEFAULT_LIMITS, type Limits, type Preference, type Timing } from '../../src/logic/options.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import type { MemberId } from '../../src/logic/types.ts'

const utf8 = new TextEncoder()
const text = new TextDecoder()

export interface NodeOptions {
  readonly preference?: Preference
  readonly durable?: boolean
  readonly timing?: Partial<Timing>
  readonly limits?: Partial<Limits>
  readonly maxVoters?: number
  readonly minMembers?: number
  readonly quorum?: number
}

/** The state that survives a crash. */
export interface Disk {
  hardState: HardState
  snapshot: SnapshotMeta | undefined
  first: number
  entries: Entry[]
}

/** One command as it was applied. */
export interface Applied {
  readonly index: number
  readonly text: string
  /** Session and number, or the text of a command that was proposed by hand. */
  readonly origin: string
  /** For a resubmitted command, its session and number in the original client's session. */
  readonly caller?: string | undefined
}

export interface Packet {
  readonly from: string
  readonly to: string
  readonly message: Message
}

export function optionsOf(me: MemberId, options: NodeOptions, timing: Timing): CoreOptions {
  return {
    me,
    groupId: uniqueId('the group'),
    preference: options.preference ?? 'normal',
    durable: options.durable ?? true,
    timing: { ...timing, ...options.timing },
    maxVoters: options.maxVoters ?? 5,
    minMembers: Math.max(options.minMembers ?? 1, options.quorum ?? 1),
    quorum: options.quorum ?? 1,
    limits: { ...DEFAULT_LIMITS, ...options.limits },
  }
}

interface Machine {
  readonly applied: Applied[]
  readonly handing: Map<string, unknown>
}

/** Applies each command at most once. In the product, client sessions ensure that. */
export function apply({ applied, handing }: Machine, { index, data }: Entry): void {
  if (data.kind !== 'commands') return
  const origin = originOf(data)
  handing.delete(origin)
  const caller = data.caller && originOf({ ...data, ...data.caller })
  if (applied.some((each) => each.origin === origin || (caller !== undefined && [each.origin, each.caller].includes(caller)))) return
  for (const payload of data.payloads) applied.push({ index, text: textOf(payload), origin, caller })
}

export function originOf(data: CommandsData): string {
  return hasMergeName(data) ? `${data.session} ${data.number}` : data.payloads.map(textOf).join(' ')
}

/** Returns the batch for a command. Equal texts give copies of the same batch. */
export function commandOf(command: string): CommandsData {
  const payload = utf8.encode(command)
  const number = payload.reduce((sum, byte) => (sum * 31 + byte) % 1_000_003, 1)
  return { kind: 'commands', session: 's', number, lowWater: 0, payloads: [payload] }
}

export function textOf(payload: Uint8Array): string {
  return text.decode(payload)
}

export function key(a: string, b: string): string {
  return a < b ? `${a}|${b}` : `${b}|${a}`
}

interface Bondable {
  readonly options: Pick<CoreOptions, 'preference'>
}

/** Whether two members form a bond. Two observers never do. */
export function mayBond(a: Bondable, b: Bondable): boolean {
  return a.options.preference !== 'observer' || b.options.preference !== 'observer'
}
