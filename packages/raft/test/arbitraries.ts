import { generateSecretKey, peerIdOf, uniqueId } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import * as fc from 'fast-check'
import type { Configuration } from '../src/logic/configuration.ts'
import type { EntryData } from '../src/logic/entry.ts'
import type { Lineage, LineageFacts } from '../src/logic/lineage/lineage.ts'
import type { MessageBody, Message } from '../src/logic/messages.ts'
import type { MemberId } from '../src/logic/types.ts'

const peers: readonly PeerId[] = Array.from({ length: 3 }, () => peerIdOf(generateSecretKey()))
const ids = fc.constantFrom(uniqueId('a'), uniqueId('b'))
const lives = fc.constantFrom('0123456789abcdef', 'ffffffffffffffff')
const counts = fc.oneof(fc.nat(), fc.constantFrom(0, Number.MAX_SAFE_INTEGER))
const cursors = fc.record({ term: counts, index: counts })
const members: fc.Arbitrary<MemberId> = fc.record({ peerId: fc.constantFrom(...peers), incarnation: lives })
const configurations: fc.Arbitrary<Configuration> = fc.record({
  voters: fc.array(fc.record({ peerId: fc.constantFrom(...peers), incarnation: lives, durable: fc.boolean() }), { maxLength: 5 }),
})
const origin = { parent: ids, fork: cursors, shared: counts }
const lineages: fc.Arbitrary<Lineage> = fc.record({ id: ids, ...origin }, { requiredKeys: ['id'] })
const facts: fc.Arbitrary<LineageFacts> = fc.record(
  { id: ids, ...origin, commands: counts, entries: counts, quorum: fc.boolean() },
  { requiredKeys: ['id', 'commands', 'entries', 'quorum'] },
)
const sessions = fc.string({ minLength: 1, maxLength: 16 }).filter((text) => /^[\x20-\x7e]+$/.test(text))
const names = { session: sessions, number: counts, lowWater: counts }
const commands = fc.record(
  {
    kind: fc.constant('commands' as const),
    ...names,
    payloads: fc.array(fc.uint8Array({ maxLength: 64 }), { maxLength: 5 }),
    caller: fc.record(names),
  },
  { requiredKeys: ['kind', 'session', 'number', 'lowWater', 'payloads'] },
)
/** Generates the content of log entries. */
export const data: fc.Arbitrary<EntryData> = fc.oneof<fc.Arbitrary<EntryData>[]>(
  commands,
  fc.record(
    { kind: fc.constant('founding' as const), lineage: ids, founder: members, configuration: configurations, ...origin },
    { requiredKeys: ['kind', 'lineage', 'founder', 'configuration'] },
  ),
  fc.record({ kind: fc.constant('configuration' as const), configuration: configurations }),
  fc.constant({ kind: 'no-op' as const }),
  fc.record({ kind: fc.constantFrom('session-open' as const, 'session-expire' as const), session: sessions }),
  fc.constant({ kind: 'snapshot-mark' as const }),
  fc.record({ kind: fc.constant('upgrade' as const), level: fc.constantFrom(1, 2) }),
  fc.record({ kind: fc.constant('snapshot-root' as const), mark: counts, root: sessions }),
  fc.record({ kind: fc.constant('meet' as const), other: ids }),
  fc.record({ kind: fc.constant('yield' as const), to: ids }),
)
const maybe = <T>(of: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> => fc.option(of, { nil: undefined })
const snapshots = fc.record({
  lineage: lineages,
  index: counts,
  term: counts,
  root: sessions,
  hash: counts,
  commands: counts,
  configuration: configurations,
  configurationIndex: counts,
  meets: fc.array(fc.record({ other: ids, facts }), { maxLength: 3 }),
})
const content = fc.oneof(
  fc.record({
    type: fc.constant('hello' as const),
    preference: fc.oneof(fc.constantFrom('normal' as const, 'observer' as const), fc.record({ reluctant: fc.constantFrom(1, 2.5) })),
    durable: fc.boolean(),
    origin: maybe(facts),
    last: cursors,
    committed: cursors,
    led: fc.boolean(),
    configuration: configurations,
  }),
  fc.record({ type: fc.constant('vote' as const), pre: fc.boolean(), campaign: counts, last: cursors, transfer: fc.boolean() }),
  fc.record({
    type: fc.constant('vote-answer' as const),
    pre: fc.boolean(),
    campaign: counts,
    verdict: fc.constantFrom('granted' as const, 'denied' as const, 'abstained' as const),
  }),
  fc.record({ type: fc.constant('append-answer' as const), index: counts, hint: maybe(cursors) }),
  fc.record({
    type: fc.constant('heartbeat' as const),
    commit: counts,
    round: counts,
    answer: fc.boolean(),
    hash: maybe(counts),
    leading: fc.boolean(),
    idle: fc.boolean(),
  }),
  fc.record({ type: fc.constant('heartbeat-answer' as const), round: counts, idle: fc.boolean() }),
  fc.record({ type: fc.constant('read' as const), ticket: counts }),
  fc.record({ type: fc.constant('read-answer' as const), ticket: counts, index: maybe(counts) }),
  fc.record({ type: fc.constant('forward' as const), proposals: fc.array(fc.record({ id: counts, data: commands }), { maxLength: 3 }) }),
  fc.record({
    type: fc.constant('forward-answer' as const),
    accepted: fc.array(fc.record({ id: counts, index: counts }), { maxLength: 3 }),
    refused: fc.array(counts, { maxLength: 3 }),
  }),
  fc.record({ type: fc.constant('transfer' as const), to: maybe(fc.constantFrom(...peers)) }),
  fc.constant({ type: 'timeout-now' as const }),
  fc.record({ type: fc.constant('departure' as const), isLeaving: fc.boolean() }),
  fc.constant({ type: 'departure-answer' as const }),
  fc.record({
    type: fc.constant('upgrade-request' as const),
    cause: fc.constantFrom('write' as const, 'merge' as const),
    level: fc.constantFrom(1, 2),
  }),
  fc.record({ type: fc.constant('upgrade-refusal' as const), older: fc.constantFrom(...peers), level: fc.constantFrom(1, 2) }),
  fc.record({
    type: fc.constant('absences' as const),
    voters: fc.array(
      fc.record({
        peerId: fc.constantFrom(...peers),
        incarnation: fc.constant('00112233aabbccdd'),
        silence: counts,
        isForGood: fc.boolean(),
      }),
      { maxLength: 3 },
    ),
  }),
  fc.record({ type: fc.constant('snapshot-offer' as const), snapshot: snapshots }),
  fc.record({ type: fc.constant('snapshot-report' as const), mark: counts, root: sessions }),
  fc.record({ type: fc.constant('founding' as const), lineageToBe: ids, parent: maybe(ids), last: cursors }),
  fc.record({ type: fc.constant('founding-answer' as const), lineageToBe: ids, granted: fc.boolean(), committed: cursors, last: cursors }),
  fc.record({ type: fc.constant('audit' as const), index: counts, hash: counts, answer: fc.boolean() }),
) as fc.Arbitrary<MessageBody>
const envelope = { lineage: ids, term: counts, incarnation: lives }
/** Generates messages of every type except `fetched`. */
export const messages: fc.Arbitrary<Message> = fc.oneof(
  fc.record({ ...envelope, lineage: maybe(ids) }).chain((e) => content.map((c): Message => ({ ...e, ...c }))),
  fc
    .record({ ...envelope, commit: counts, previous: fc.record({ term: counts, index: fc.nat() }), said: fc.array(data, { maxLength: 4 }) })
    .map(({ said, ...rest }): Message => {
      const entries = said.map((one, i) => ({ index: rest.previous.index + 1 + i, term: rest.term, data: one }))
      return { type: 'append', ...rest, entries }
    }),
)

/** Returns a value without the `encoded` bytes that entries cache. */
export const bare = (value: unknown): unknown =>
  Array.isArray(value)
    ? value.map(bare)
    : typeof value === 'object' && value !== null && !(value instanceof Uint8Array)
      ? Object.fromEntries(
          Object.entries(value)
            .filter(([name]) => name !== 'encoded')
            .map(([name, field]) => [name, bare(field)]),
        )
      : value instanceof Uint8Array
        ? [...value]
        : value
