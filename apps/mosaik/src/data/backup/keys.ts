/** Finds the keys that fit no group. Such a key may be the only sign of a group whose members are all down. */
import type { GroupId } from '@mosaik/core'
import { groupKey, MosaikError } from '@mosaik/node'
import { readGroupState } from '@mosaik/raft'
import type { NetworkClient } from '../../connect.ts'
import type { NodeState } from '../../monitor/index.ts'
import { firstOf } from '../collections/copy.ts'
import { isWrongKey, retryEarlyTicket } from '../collections/tickets.ts'
import type { Failure } from './file.ts'
import { type GroupOptions, membersOf, type OwnGroup } from './groups.ts'
import { type Candidate, type CollectionFilter, collectionTitle, isExcludedBy, passes } from './selection.ts'

export interface KnownGroups {
  /** The open groups that hold no collection, selected or not. */
  readonly own: readonly OwnGroup[]
  /** All other groups and collections of which the backup knows. Those of the kind `group` have no member to ask. */
  readonly others: readonly Candidate[]
}

type KeyTrial = { readonly secret: string } | 'refused' | 'unknown'

const NO_GROUP = 'it belongs to no running group, so the members of its group may all be down; start them, or do not pass that key'
const NO_NAMESAKE = `${NO_GROUP}. If its group has none of the names in --only, pass --only the ids of the groups instead`
const EXCUSED =
  'that key belongs to no running group, and is taken for that of a group which is excluded or does not respond; if it is not, its group is down'
const NO_COLLECTION =
  'it belongs to no running database or collection, whose members may all be down; start them, or do not pass that secret'

/** Returns a failure for each key that fits no group, unless it may be the key of a group that the filter leaves out. */
export async function spareKeys(client: NetworkClient, { own, others }: KnownGroups, options: GroupOptions): Promise<Failure[]> {
  const { groupSecrets = [], only, exclude } = options
  const spare = new Set(groupSecrets)
  // A name in `only` may also select a group of that name which is down. An id or a collection's name cannot.
  if (only.length > 0 && !own.some(({ name }) => name !== undefined && only.includes(name))) return []
  // A single key either fits the selected group, or that group is missing.
  if (spare.size === 1 && own.some((each) => passes(each, options) && each.state.machine !== 'none')) return []
  // Each group whose key cannot be tried accounts for one key.
  const leftOut = new Set(others.filter((each) => each.kind === 'group' && !passes(each, options)).map(({ group }) => group))
  let untried = leftOut.size + countUnknown(exclude, [...own, ...others])
  // Any node can open a group that is slow to answer, so those are asked last, and only if a key is still left.
  const isUnproved = ({ group }: OwnGroup): number => Number(!client.keyHolders.isProved(group))
  for (const group of own.toSorted((a, b) => isUnproved(a) - isUnproved(b))) {
    if (spare.size === 0) break
    const trial = await tryKeys(client, group, options)
    if (typeof trial === 'object') spare.delete(trial.secret)
    // A backup needs no key for a group without a state machine.
    else if (trial === 'unknown' && group.state.machine !== 'none') untried++
  }
  const titles = Array.from(spare, (secret) => keyTitle(secret, groupSecrets))
  if (spare.size > untried) return titles.map((title) => ({ title, reason: only.length === 0 ? NO_GROUP : NO_NAMESAKE }))
  for (const title of titles) options.onLeftOut?.(`the group of ${title}`, EXCUSED)
  return []
}

export function keyTitle(secret: string, groupSecrets: readonly string[]): string {
  return `key ${groupSecrets.indexOf(secret) + 1} of --group-secret`
}

/**
 * Finds the values of `--collection-secret` that have opened nothing, and cannot be those of groups that were not copied. They are failures
 * if no secret has fitted. Otherwise they only cause a warning, because the secrets may be a list to try, as during a rotation. `opened`
 * has the secret of each group that was copied, and `known` all groups of which the backup knows.
 */
export function spareSecrets(
  opened: ReadonlyMap<GroupId, string | undefined>,
  known: readonly Candidate[],
  { secrets, only, exclude, onLeftOut }: GroupOptions & { readonly secrets: readonly string[] },
): Failure[] {
  if (only.length > 0) return []
  const spare = new Set(secrets).difference(new Set(opened.values()))
  const mayHaveSecret = known.filter(({ kind, definition }) => kind !== 'group' && definition?.hasSecret !== false)
  const untried = new Set(mayHaveSecret.map(({ group }) => group)).difference(opened)
  if (spare.size <= untried.size + countUnknown(exclude, known)) return []
  const titles = Array.from(spare, (secret) => `secret ${secrets.indexOf(secret) + 1} of --collection-secret`)
  if (secrets.every((secret) => spare.has(secret))) return titles.map((title) => ({ title, reason: NO_COLLECTION }))
  for (const title of titles) onLeftOut?.(`the data of ${title}`, NO_COLLECTION)
  return []
}

/**
 * Returns the candidates that an id in `exclude` leaves out, although their key was passed. That id may come from the
 * advice about another node's group, which has chosen an id that begins alike and has since left.
 */
export function excludedById({ keyHolders }: NetworkClient, candidates: readonly Candidate[], { exclude }: CollectionFilter): Failure[] {
  const ids = exclude.filter((word) => /^[\da-f]{8,}$/.test(word))
  return candidates.flatMap((each) => {
    const word = keyHolders.isProved(each.group) ? ids.find((id) => isExcludedBy(each, id)) : undefined
    return word === undefined
      ? []
      : { title: collectionTitle(each), reason: `--exclude ${word} stands for it, although you have passed its key` }
  })
}

/** Counts the words that match nothing. Each may exclude a group that is down, and so accounts for one key. */
function countUnknown(words: readonly string[], known: readonly Candidate[]): number {
  return words.filter((word) => !known.some((each) => isExcludedBy(each, word))).length
}

/** Begins a stale copy with each key, which needs no leader, and gives it up at once. */
async function tryKeys(client: NetworkClient, group: OwnGroup, { groupSecrets = [], signal }: GroupOptions): Promise<KeyTrial> {
  const members = membersOf(client, group.state)
  if (members.length === 0) return 'unknown'
  const admitted = new Error('the member has admitted this key')
  const ask = (secret: string, { peerId: member }: NodeState): Promise<unknown> => {
    const asking = { member, group: group.group, key: groupKey(secret), stale: true, signal, save: () => Promise.reject(admitted) }
    return readGroupState(client.network.discovery.endpoint, asking).catch((error: unknown) => {
      // Only after it has checked the key does a member say that its machine is not on disk.
      if (error !== admitted && !MosaikError.is(error, 'ERR_INVALID_OPTION')) throw error
    })
  }
  let trial: KeyTrial = 'refused'
  for (const secret of groupSecrets) {
    try {
      await retryEarlyTicket(client, signal, () => firstOf(members, signal, (member) => ask(secret, member)))
      // Any node can admit a key, and so hide that the group of that key is down.
      if (client.keyHolders.isProved(group.group)) return { secret }
    } catch (error) {
      signal.throwIfAborted()
      if (!isWrongKey(error)) trial = 'unknown'
    }
  }
  return trial
}
