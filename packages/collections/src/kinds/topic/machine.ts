import { type CanonicalValue, isBytes } from '@mosaik/core'
import type { SnapshotItem } from '@mosaik/raft'
import { invalidDatum } from '../../logic/invalid.ts'
import { keyText } from '../../logic/keys/key-text.ts'
import {
  type GivenRetention,
  givenRetentionArgument,
  mergedRetention,
  retentionArgument,
  type RetentionLimits,
} from '../../logic/retention.ts'
import { Stamper } from '../../logic/stamps/stamper.ts'
import { EntryLog } from './logic/entry-log.ts'
import { type Argument, checkedArgument, countArgument, one, textArgument } from '../../logic/values/argument.ts'
import { type Stored, storedElementOf, StoredBytes, storedSizeOf } from '../../logic/values/stored.ts'
import type { ElementType } from '../../logic/values/element.ts'
import { CommandScope } from '../../machine/command-scope.ts'
import { createMachine } from '../../machine/machine.ts'
import { mergeableTopic } from './merge.ts'
import { atLevel, creating, customMethod, extended, housekeepingMethod, type Method } from '../../machine/command.ts'
import { leaseArgument } from '../../machine/time/timekeeper.ts'
import type { CollectionCommand, KindMachine, MachineOptions } from '../../machine/types.ts'
import { entryReceiver, entrySource, readSaved, topicSections } from './snapshot.ts'
import { MAX_TOPIC_TEXT, NO_LIMITS, shiftExcess, TopicState } from './state.ts'

/** Creates the state machine of a Topic. Throws `ERR_INVALID_OPTION` for an invalid type. */
export function topicMachine<T>(options: MachineOptions, type?: ElementType<T>): KindMachine<TopicState<T>> {
  const [stamper, scope] = [new Stamper(), new CommandScope()]
  const state: TopicState<T> = new TopicState(storedElementOf(type), (position) => {
    while (state.log.start < position) stamper.drop(state.log.shift())
    scope.touch()
  })
  const machine = createMachine(options, {
    kind: 'topic',
    state,
    methods: () => ({
      append: appendMethod(state, stamper, scope),
      ...cursorMethods(state, scope),
      restore: restoreMethod(state, stamper, scope, false),
      restoreWith: atLevel(2, restoreMethod(state, stamper, scope, true)),
    }),
    preferredLevel: 2,
    result: state.element,
    schemaResults: [],
    stamper,
    entries: () => mergeableTopic(state),
    use: () => (state.listCursors().some(({ peer }) => peer !== undefined) ? 'a consumer is registered' : undefined),
    size: () => state.log.size,
    heapBytes: () => state.log.heapBytes,
    bufferBytes: () => state.log.bytes,
    grows: ({ method, args }) =>
      method === 'append' ? !makesRoom(state, args) : method.startsWith('restore') && (args[0] as unknown[]).length > 0,
    source: () => entrySource(state.log),
    receiver: (replaced, misfit, stamps) => entryReceiver(state, replaced, misfit, stamps),
    time: state.time,
    scope,
    sections: () => topicSections(state),
  })
  // A database is never below level 2.
  state.hasCaughtUp = options.shared !== undefined
  // Below level 2, an `append` sets all three limits. The sender repeats those that it omits, and cuts nothing by guessing.
  const fallback = ({ method, args: [value, id, , given], sent }: CollectionCommand): CollectionCommand | undefined => {
    if (method !== 'append') return undefined
    const limits = mergedRetention((given as GivenRetention | null) ?? [null, null, null], state.hasCaughtUp ? state.limits : NO_LIMITS)
    return { method, args: [value, id, limits], sent: sent && [...sent.slice(0, 3), limits] }
  }
  return Object.assign(machine, { fallback })
}

/** Whether an `append` drops as much as it adds. Lowering the retention is how a program removes a topic's data. */
function makesRoom<T>({ log, limits }: TopicState<T>, [value, , , given]: readonly unknown[]): boolean {
  const [entries, bytes, age] = mergedRetention((given as GivenRetention | null) ?? [null, null, null], limits)
  const replacesLarger = log.size === entries && (!(value instanceof StoredBytes) || value.length <= log.valueAt(log.start).length)
  return replacesLarger || log.size > entries || log.bytes + storedSizeOf(value) > bytes || (log.size > 0 && age < limits[2])
}

function appendMethod<T>(state: TopicState<T>, stamper: Stamper, scope: CommandScope): Method {
  const { element } = state
  const append = (
    value: Stored<T>,
    id: string | null,
    limits: RetentionLimits | null,
    given?: GivenRetention | null,
    time?: number,
  ): number => {
    let retention = state.limits
    if (given === undefined) retention = limits ?? retentionArgument().receive(limits) // throws, since the older form needs limits
    else if (given !== null) retention = mergedRetention(given, retention)
    const { log } = state
    const key = id === null ? undefined : keyText(id)
    const existing = key === undefined ? undefined : log.positionOf(key)
    const result = existing ?? log.end
    if (existing === undefined) log.push(element.dataOf(value), key, stamper.stamp(false, stamper.ordinal), time)
    state.retention = retention
    for (let stamp = shiftExcess(log, retention); stamp !== undefined; stamp = shiftExcess(log, retention)) stamper.drop(stamp)
    if (scope.hasReaders) scope.publish(() => ({ method: 'append', value: element.copy(value), id: id ?? undefined, result }))
    return result
  }
  const older = [one('value', element), orNull(textArgument('id', MAX_TOPIC_TEXT)), orNull(retentionArgument())] as const
  return extended(
    customMethod<[Stored<T>, string | null, RetentionLimits | null, GivenRetention | null, number]>(
      [...older, orNull(givenRetentionArgument()), countArgument('time')],
      append,
    ),
    older.length,
  )
}

function cursorMethods<T>(state: TopicState<T>, scope: CommandScope): Record<string, Method> {
  const [name, lease, consumer] = [textArgument('cursor', MAX_TOPIC_TEXT), leaseArgument(), countArgument('consumer')]
  return {
    // Returns the previous position, or false if there is no room for the cursor.
    seek: customMethod([name, orNull(countArgument('position'))], (cursor, position) => {
      const key = keyText(cursor)
      if (position !== null && !state.hasRoomFor(key)) return false
      const result = state.cursors.get(key)?.position
      seek(state, key, position)
      scope.publish(() => ({ method: 'seek', cursor, position: position ?? undefined, result }))
      return result
    }),
    // Makes a consumer the active one, unless the cursor has another. Returns whether the consumer is active.
    claim: creating(
      true,
      housekeepingMethod([name, lease, consumer, orNull(countArgument('from'))], (cursor, id, number, from) => {
        const key = keyText(cursor)
        const found = state.cursors.get(key)
        const owner = state.ownerOf(found)
        if (owner !== undefined) return owner.lease === id && owner.consumer === number
        if (!state.time.leases.has(id) || !state.hasRoomFor(key)) return false
        if (found === undefined) scope.touch()
        const position = found?.position ?? from ?? state.log.start
        state.cursors.set(key, { position, seeks: found?.seeks ?? 0, owner: { lease: id, consumer: number, from } })
        return true
      }),
    ),
    // Stores the position of the active consumer, unless a seek has moved the cursor since. `isLast` frees the cursor.
    store: housekeepingMethod(
      [name, lease, consumer, countArgument('seeks'), orNull(countArgument('position')), flagArgument('isLast')],
      (...[cursor, id, number, seeks, reached, isLast]) => {
        const key = keyText(cursor)
        const found = state.cursors.get(key)
        const owner = state.ownerOf(found)
        if (found === undefined || owner?.lease !== id || owner.consumer !== number) return false
        const position = seeks === found.seeks ? (reached ?? found.position) : found.position
        if (position !== found.position) scope.touch()
        state.cursors.set(key, { position, seeks: found.seeks, owner: isLast ? undefined : owner })
        return true
      },
    ),
  }
}

/**
 * Moves a cursor, or with null removes it. A cursor with an active consumer starts anew instead of being removed.
 * Otherwise a second consumer could claim it while the first is still handling an entry.
 */
function seek<T>(state: TopicState<T>, key: string, position: number | null): void {
  const found = state.cursors.get(key)
  const owner = state.ownerOf(found)
  if (position === null && owner === undefined) state.cursors.delete(key)
  else state.cursors.set(key, { position: position ?? owner?.from ?? state.log.start, seeks: (found?.seeks ?? 0) + 1, owner })
}

/** The command of `mosaik restore`. It adds a batch of a snapshot's items, and with `isFirst` empties the topic first. */
function restoreMethod<T>(state: TopicState<T>, stamper: Stamper, scope: CommandScope, isLevel2: boolean): Method {
  const isItem = (item: unknown): boolean => Array.isArray(item) && item.length === 2 && item.every(isBytes)
  const items = checkedArgument<readonly SnapshotItem[]>('items', 'a list of items', (data) => Array.isArray(data) && data.every(isItem))
  return customMethod([items, flagArgument('isFirst')], (batch, isFirst) => {
    const { entries, cursors, head } = readSaved(batch, state.element, isLevel2)
    const isEmpty = isFirst || state.log.size === 0
    const log = isEmpty ? new EntryLog(entries[0]?.position ?? head?.end ?? (isFirst ? 0 : state.log.end)) : state.log.clone()
    entries.forEach(({ position, id, time, data }, offset) => {
      if (position !== log.end || (id !== undefined && log.positionOf(id) !== undefined))
        throw invalidDatum(`the saved entry ${position} does not continue the topic; stop its writers, and restore again`, position)
      log.push(data, id, stamper.stamp(false, offset), time)
    })
    if (isFirst && state.log.end > 0) {
      state.lastRestore = scope.context.index
      if (isLevel2) forgetPositions(state)
    }
    if (isFirst) stamper.dropAll(state.log.columns())
    if (isEmpty) state.time.ages?.clear()
    state.log = log
    state.retention = head?.retention ?? NO_LIMITS
    if (isFirst) for (const key of state.cursors.clone().keys()) seek(state, key, null)
    for (const [key, position] of cursors) if (state.hasRoomFor(key)) seek(state, key, position)
    scope.publish(() => ({ method: 'restore', result: undefined }))
  })
}

/** Records that the positions get other entries. A consumer's `from` could lie behind entries that it has never seen. */
function forgetPositions<T>(state: TopicState<T>): void {
  state.restoredAt = state.lastRestore
  for (const [key, cursor] of state.cursors.clone().entries()) {
    if (cursor.owner !== undefined) state.cursors.set(key, { ...cursor, owner: { ...cursor.owner, from: null } })
  }
}

/** Makes an argument optional. It is sent as null if it is absent. */
function orNull<T>(argument: Argument<T>): Argument<T | null> {
  const check = (data: unknown): T | null => (data === null ? null : argument.receive(data as CanonicalValue))
  return { name: argument.name, accept: check as Argument<T>['accept'], receive: check, inspect: undefined, copy: (value) => value }
}

function flagArgument(name: string): Argument<boolean> {
  return checkedArgument<boolean>(name, 'true or false', (data) => typeof data === 'boolean')
}
