import type { Entry, EntryData, EntryRun } from '../entry.ts'

// This file computes a running 32-bit hash of the log. The hash detects bugs, not attacks, so one rotation and one
// multiplication per word are enough.

const FACTOR = 0x9e3779b1
const COMMANDS = 'commands'.charCodeAt(0)

function mix(hash: number, word: number): number {
  return Math.imul(((hash << 13) | (hash >>> 19)) ^ word, FACTOR)
}

function mixBytes(hash: number, bytes: Uint8Array): number {
  const whole = bytes.length & ~3
  let h = mix(hash, bytes.length)
  let i = 0
  for (; i < whole; i += 4) {
    h = mix(h, (bytes[i] as number) | ((bytes[i + 1] as number) << 8) | ((bytes[i + 2] as number) << 16) | ((bytes[i + 3] as number) << 24))
  }
  for (; i < bytes.length; i++) h = mix(h, bytes[i] as number)
  return h
}

function mixText(hash: number, text: string): number {
  let h = mix(hash, text.length)
  for (let i = 0; i < text.length; i++) h = mix(h, text.charCodeAt(i))
  return h
}

/** Returns the running hash after `entry`, given the hash before it. */
export function hashAfter(hash: number, entry: Entry): number {
  const { data } = entry
  const start = mix(mix(hash, entry.term), data.kind.charCodeAt(0))
  if (data.kind !== 'commands') return mixText(start, textOf(data)) >>> 0
  let h = mix(mix(mixText(start, data.session), data.number), data.lowWater)
  for (const payload of data.payloads) h = mixBytes(h, payload)
  return (h ^ (h >>> 15)) >>> 0
}

/** Like `hashAfter`, for entry `i` of a run, without allocating an object for that entry. */
export function hashAfterCommand(hash: number, { term, data }: EntryRun, i: number): number {
  let h = mix(mix(mixText(mix(mix(hash, term), COMMANDS), data.session), data.number + i), data.lowWater)
  h = data.packed.hashCommand(i, mix(h, data.packed.commandLengthAt(i)), mix)
  return (h ^ (h >>> 15)) >>> 0
}

function textOf(data: EntryData): string {
  switch (data.kind) {
    case 'founding':
      return `${data.kind} ${data.lineage} ${votersOf(data.configuration.voters)}`
    case 'configuration':
      return `${data.kind} ${votersOf(data.configuration.voters)}`
    case 'session-open':
    case 'session-expire':
      return `${data.kind} ${data.session}`
    case 'snapshot-root':
      return `${data.kind} ${data.mark} ${data.root}`
    case 'meet':
      return `${data.kind} ${data.other}`
    case 'yield':
      return `${data.kind} ${data.to}`
    case 'time':
      return `${data.kind} ${data.now}`
    case 'verdict':
      return `${data.kind} ${data.of} ${data.failure === undefined}`
    case 'rules':
      return `${data.kind} ${data.version}`
    case 'piece':
      return `${data.kind} ${data.session} ${data.number} ${data.part} ${data.record.length}`
    case 'commands':
    case 'no-op':
    case 'snapshot-mark':
    case 'upgrade':
      return data.kind
  }
}

function votersOf(voters: readonly { readonly peerId: string; readonly incarnation: string }[]): string {
  return voters.map((voter) => `${voter.peerId}/${voter.incarnation}`).join(' ')
}
