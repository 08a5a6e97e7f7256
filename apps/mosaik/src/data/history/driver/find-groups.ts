/** Chooses the groups that the archiver follows. They are those that `mosaik backup` would save with the same flags. */
import { databaseIdOf, databaseKeyOf, groupKeyOf, mayOpen } from '@mosaik/collections/internal'
import { type GroupId, uniqueId } from '@mosaik/core'
import { groupKey, MosaikError, type PeerId } from '@mosaik/node'
import type { GroupKey } from '@mosaik/raft'
import type { NetworkClient } from '../../../connect.ts'
import { isCutShort } from '../../../monitor/collections.ts'
import type { CollectionState, GroupState, Overview } from '../../../monitor/index.ts'
import { type AbsentGroup, absentGroups } from '../../backup/absent.ts'
import { isSavedKind } from '../../backup/file.ts'
import { isOnDisk, membersOf, type OwnGroup, ownGroups, whyNoMember } from '../../backup/groups.ts'
import { excludedById, keyTitle, spareKeys, spareSecrets } from '../../backup/keys.ts'
import { selectability, unreported } from '../../backup/save.ts'
import { UNREPORTED } from '../../backup/saver.ts'
import { type Candidate, type CollectionFilter, collectionTitle, isExcludedBy, matches, passes, select } from '../../backup/selection.ts'
import type { GroupRound } from '../wire/rounds.ts'

const NO_GROUP = 'no running group has that key or secret; start its members, or restart the archiver without it'

export interface FindOptions extends CollectionFilter {
  /** The secrets of databases and collections. */
  readonly secrets: readonly string[]
  /** The texts of the other groups' keys. */
  readonly groupSecrets: readonly string[]
  readonly signal: AbortSignal
}

export interface FoundGroup {
  readonly subject: Candidate
  readonly isOnDisk: boolean
  /** The keys that may be its own. */
  readonly keys: readonly GroupKey[]
  /** The members that report it, the best source first. */
  readonly members: readonly PeerId[]
  /** Whether it has a secret, and no node that describes it has proved that it has the key. */
  readonly isUnproved?: boolean
  /** Why it must not, or cannot, be read now. */
  readonly obstacle?: Error | undefined
}

interface Candidates {
  /** The databases and standalone collections that a node reports, and the groups that may be one. */
  readonly described: readonly CollectionState[]
  readonly undescribed: readonly Candidate[]
  readonly own: readonly OwnGroup[]
  readonly absent: readonly AbsentGroup[]
}

export class GroupFinder {
  readonly #client: NetworkClient
  readonly #options: FindOptions & { readonly stale: false; readonly onProgress: () => void }
  /** The selected groups that members have once described. One that vanishes stays here, so that it counts as missing. */
  readonly #known = new Map<GroupId, Candidate>()
  /** The keys that belonged to no running group at the start. */
  #spareKeys: readonly string[] = []

  constructor(client: NetworkClient, options: FindOptions) {
    client.keyHolders.expect(options)
    this.#client = client
    this.#options = { ...options, stale: false, onProgress: () => {} }
  }

  /** Adds a group that the directory has. */
  remember(subject: Candidate): void {
    this.#known.set(subject.group, subject)
  }

  find(overview: Overview): Map<GroupId, FoundGroup> {
    const { described, own, undescribed, absent } = this.#candidates(overview)
    const states = new Map(overview.groups.map((state) => [state.id, state]))
    const isServed = (group: GroupId): boolean => this.#membersOf(states.get(group)).length > 0
    const isSelectable = selectability([...undescribed, ...overview.collections, ...overview.databases], this.#options)
    const passing = <T extends Candidate>(all: readonly T[]): T[] => all.filter((each) => passes(each, this.#options))

    const chosen = [
      ...described.filter((each) => (each.kind === 'database' ? this.#mayHoldSelected(each, overview) : passes(each, this.#options))),
      ...passing(own.filter(isSelectable).filter(({ state }) => state.machine !== 'none')),
    ]
    const isNews = (group: GroupId): boolean => isServed(group) && this.#mayRedescribe(group)
    for (const { group } of [...described, ...own]) if (isNews(group)) this.#known.delete(group)
    for (const each of chosen) if (isNews(each.group)) this.#known.set(each.group, subjectOf(each))

    const found = new Map<GroupId, FoundGroup>()
    const onDisk = new Set(own.filter(isOnDisk).map(({ group }) => group))
    for (const subject of this.#known.values()) {
      const state = states.get(subject.group)
      const access = { keys: this.#keysOf(subject), members: this.#membersOf(state), obstacle: obstacleOf(state) }
      const isUnproved = !isKeyPublic(subject) && !this.#client.keyHolders.isProved(subject.group)
      found.set(subject.group, { subject, isOnDisk: onDisk.has(subject.group), isUnproved, ...access })
    }
    const addMissing = (candidate: Candidate, reason: string): void => {
      const obstacle = new MosaikError('ERR_UNREACHABLE', reason)
      found.getOrInsert(candidate.group, { subject: subjectOf(candidate), isOnDisk: false, keys: [], members: [], obstacle })
    }
    for (const each of [...chosen, ...passing(undescribed)]) addMissing(each, whyNoMember(states.get(each.group)) ?? UNREPORTED)
    for (const each of passing(absent.filter(isSelectable))) addMissing(each, each.failure.reason)
    return found
  }

  /**
   * Returns a missing group for each key that has belonged to no group yet, and one if no group has a secret although some were passed.
   * Such a key may be the only sign of a group whose members are all down.
   */
  awaited(overview: Overview): GroupRound[] {
    const { keyHolders } = this.#client
    const { groupSecrets, secrets } = this.#options
    const { own, undescribed, absent } = this.#candidates(overview)
    const known = [...this.#known.values()]
    // A known group that is down counts as missing already, and may have any of the keys.
    const isGroupDown = known.some(({ kind, group }) => kind === 'group' && !keyHolders.isProved(group))
    const keys = isGroupDown ? [] : this.#spareKeys.filter((key) => !keyHolders.hasFoundGroupOf(key))
    const all = [...overview.collections, ...overview.databases, ...undescribed, ...absent, ...known, ...own]
    const lacksSecret = spareSecrets(new Map(), all, { ...this.#options, secrets: secrets.slice(0, 1) }).length > 0
    const titles = [...keys.map((key) => keyTitle(key, groupSecrets)), ...(lacksSecret ? ['--collection-secret'] : [])]
    return titles.map((title) => ({
      subject: { name: `of ${title}`, kind: 'group', group: uniqueId(title) },
      parts: [],
      problem: NO_GROUP,
    }))
  }

  /** Throws if a word of the filter is ambiguous or matches nothing. Returns warnings about the filter, and notes the spare keys. */
  async check(overview: Overview): Promise<string[]> {
    const { described, own, undescribed, absent } = this.#candidates(overview)
    const others = [...overview.collections, ...overview.databases, ...undescribed, ...absent, ...this.#known.values()]
    const all = [...others.filter(({ kind }) => kind !== 'locks'), ...own]
    const mayBeUnreported = overview.databases.some((each) => isCutShort(each, overview))
    const only = this.#options.only.filter((word) => !mayBeUnreported || all.some((each) => matches(each, word)))
    select(all, { ...this.#options, only })

    const isPartly = (database: CollectionState): boolean =>
      this.#mayHoldSelected(database, overview) && collectionsIn(database, overview).some((each) => !passes(each, this.#options))
    const partly = described.filter((each) => each.kind === 'database' && isPartly(each))
    const spare = await spareKeys(this.#client, { own, others }, this.#options)
    const { groupSecrets } = this.#options
    this.#spareKeys = groupSecrets.filter((key) => spare.some(({ title }) => title === keyTitle(key, groupSecrets)))
    return [
      ...partly.map(
        (each) =>
          `the directory gets the whole ${collectionTitle(each)}, since its collections share one log; the selection applies to the files of "mosaik history"`,
      ),
      ...excludedById(this.#client, [...described, ...own], this.#options).map(
        ({ title, reason }) => `the archiver leaves out ${title}: ${reason}`,
      ),
    ]
  }

  /** While the members of a group with a secret are down, another node could claim that it has none, and then pass for a member. */
  #mayRedescribe(group: GroupId): boolean {
    const known = this.#known.get(group)
    return known === undefined || isKeyPublic(known) || this.#client.keyHolders.isProved(group)
  }

  #candidates(overview: Overview): Candidates {
    const standalone = overview.collections.filter(({ kind, database }) => database === undefined && isSavedKind(kind))
    const undescribed = unreported(overview)
    const own = ownGroups(overview, [...undescribed, ...overview.collections, ...overview.databases])
    return { described: [...overview.databases, ...standalone], own, undescribed, absent: absentGroups(overview) }
  }

  /** A report may be cut short, so a word that matches nothing may name one of that database's other collections. */
  #mayHoldSelected(database: CollectionState, overview: Overview): boolean {
    const { only, exclude } = this.#options
    if (exclude.some((word) => isExcludedBy(database, word))) return false
    const named = [database, ...collectionsIn(database, overview)]
    // Any node can open a collection of that name, which must not take the place of one in a database with a secret.
    const { keyHolders } = this.#client
    const counts = ({ group }: CollectionState): boolean => keyHolders.isProved(group) || !keyHolders.isProved(database.group)
    const isUnreported = (word: string): boolean =>
      isCutShort(database, overview) &&
      ![...overview.collections, ...overview.databases].some((each) => counts(each) && matches(each, word))
    return only.length === 0 || only.some((word) => named.some((each) => matches(each, word)) || isUnreported(word))
  }

  #membersOf(state: GroupState | undefined): PeerId[] {
    return state === undefined ? [] : membersOf(this.#client, state).map(({ peerId }) => peerId)
  }

  #keysOf({ id, kind, definition }: Candidate): GroupKey[] {
    if (id === undefined || definition === undefined) return this.#options.groupSecrets.map((secret) => groupKey(secret))
    const owner = kind === 'database' ? databaseIdOf(id) : id
    const secrets = definition.hasSecret ? this.#options.secrets.filter((secret) => mayOpen(owner, secret)) : [undefined]
    return secrets.map((secret) => (kind === 'database' ? databaseKeyOf(id, secret) : groupKeyOf(id, secret)))
  }
}

/** Whether every node can compute a group's key, because it is a database or a collection without a secret. */
export function isKeyPublic({ definition }: Candidate): boolean {
  return definition?.hasSecret === false
}

function collectionsIn({ group }: CollectionState, { collections }: Overview): CollectionState[] {
  return collections.filter((each) => each.group === group && isSavedKind(each.kind))
}

/** Leaves out what changes from one report to the next. */
function subjectOf({ name, kind, group, id, definition }: Candidate): Candidate {
  return { name, kind, group, ...(id && { id }), ...(definition && { definition }) }
}

/** Either side may have the current data, so the archiver follows neither. */
function obstacleOf(state: GroupState | undefined): Error | undefined {
  if (state?.conflict !== undefined) return new MosaikError('ERR_UNHEALTHY', 'it is in conflict; run "mosaik group" for details')
  if ((state?.rivals.length ?? 0) > 1) return new MosaikError('ERR_UNHEALTHY', 'it has several leaders, whose lineages have not merged yet')
  return undefined
}
