import { deriveId, uniqueId } from '@mosaik/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { claimTowards, postureTowards } from '../../src/logic/lineage/claim.ts'
import { decideFork } from '../../src/logic/lineage/fork-outcome.ts'
import { forkPolicyOf } from '../../src/logic/lineage/fork-policy.ts'
import { forcedLineageId, hasBackupUnknownTo, hasGivenUp, originOnDisk } from '../../src/logic/lineage/origin.ts'
import { prevails } from '../../src/logic/lineage/precedence.ts'
import { initialMergeState } from '../../src/logic/lineage/state.ts'
import { lineageSummaryOf } from '../../src/logic/lineage/summary.ts'

const groupId = uniqueId('group')
const named = (name) => deriveId(groupId, name)
const IDS = [
  named('a'),
  named('b'),
  named('c'),
  forcedLineageId(named('d'), 0),
  forcedLineageId(named('e'), 2),
  originOnDisk(named('a'), 2),
]
const MACHINES = {
  collection: { mergesStates: true, resubmits: true },
  resubmitting: { mergesStates: false, resubmits: true },
  plain: { mergesStates: false, resubmits: false },
}

const small = fc.integer({ min: 0, max: 3 })
const group = fc.record({
  machine: fc.constantFrom('collection', 'resubmitting', 'plain', 'plain'),
  options: fc.constantFrom({ quorum: 1 }, { quorum: 2 }, { quorum: 1, replicas: 3 }, { quorum: 1, isUnsized: true }),
})
const side = fc.record({
  ids: fc.shuffledSubarray(IDS, { minLength: 1, maxLength: 3 }),
  shared: fc.array(small, { minLength: 3, maxLength: 3 }),
  isRestored: fc.boolean(),
  took: fc.subarray(IDS, { maxLength: 2 }),
  commands: small,
  durable: fc.boolean(),
  first: fc.integer({ min: 1, max: 5 }),
  hasStamps: fc.boolean(),
})

function leader({ machine, options }, { ids, shared, isRestored, took, commands, durable, first, hasStamps }) {
  const line = ids.map((id, i) => (i === 0 ? { id } : { id, shared: shared[i], ...(!(isRestored && i === 1) && { parent: ids[i - 1] }) }))
  return {
    id: ids.at(-1),
    log: { binding: { line, took }, configuration: { voters: [{ peerId: 'A', durable }] }, commandsUpTo: () => commands },
    holdings: { ...MACHINES[machine], first, hasStamps: hasStamps && machine === 'collection' },
    options: { groupId, ...options },
    peers: new Map(),
    absences: new Map(),
    merge: initialMergeState(),
  }
}

const summaryOf = (s) => lineageSummaryOf(s, s.id)
const outcomeOf = (s, other) => decideFork(forkPolicyOf(s), summaryOf(s), summaryOf(other), s.options)

/** Checks `holds` for the leaders of two random lineages of one group. */
function forAllForks(holds) {
  const property = fc.property(group, side, side, (common, ours, theirs) => {
    fc.pre(ours.ids.at(-1) !== theirs.ids.at(-1))
    holds(leader(common, ours), leader(common, theirs))
  })
  return fc.assert(property, { numRuns: 10_000 })
}

/** The verdict of the previous release, which is computed from two shaped summaries. */
function winsMerge({ holdings, options }, a, b) {
  const discards = !holdings.mergesStates && !holdings.resubmits
  const outweighs = (own, other) => {
    if (own.durable !== other.durable) return own.durable
    return other.backupIndex === undefined || own.commands + own.backupIndex > other.commands + other.backupIndex
  }
  const shaped = (own, other) => {
    const withholds = { ...own, handover: { ...own.handover, first: Number.MAX_SAFE_INTEGER } }
    const insists = { ...withholds, took: [...own.took, other.id] }
    const handover = { ...own.handover, first: 0, forks: [0] }
    const defers = { ...own, ancestors: [other.id], took: [], commands: 0, durable: false, handover }
    const stands = hasGivenUp(own, other)
    if (discards && stands !== hasGivenUp(other, own)) return stands ? insists : defers
    if (discards && own.commands === 0 && other.commands > 0) return defers
    if (!holdings.mergesStates && hasBackupUnknownTo(groupId, own, other) && outweighs(own, other)) return insists
    const isStranger = !other.durable && !own.ancestors.includes(other.id) && !other.ancestors.includes(own.id)
    const prefersDisks = options.replicas !== undefined || options.isUnsized === true
    return prefersDisks && isStranger && own.durable && own.commands > 0 && !holdings.resubmits ? withholds : own
  }
  return prevails(shaped(a, b), shaped(b, a))
}

it('decides as the previous release does, under every policy and for every reason', { tags: ['slow'] }, async () => {
  const policies = new Set()
  const reasons = new Set()
  await forAllForks((a, b) => {
    const { action, reason } = outcomeOf(a, b)
    expect(action).toBe(winsMerge(a, summaryOf(a), summaryOf(b)) ? 'absorb' : 'yield')
    policies.add(forkPolicyOf(a))
    reasons.add(reason)
  })
  expect([policies.size, reasons.size]).toEqual([4, 9])
})

it('gives both sides the outcome that their leaders reach from their claims', { tags: ['slow'] }, async () => {
  const claimOf = (s, other) => {
    s.merge.postures.set(other.id, postureTowards(s, s.id, summaryOf(other)))
    return claimTowards(s, s.id, other.id)
  }
  await forAllForks((a, b) => {
    const ours = outcomeOf(a, b)
    const theirs = outcomeOf(b, a)
    expect([ours.action, theirs.action]).toEqual(prevails(claimOf(a, b), claimOf(b, a)) ? ['absorb', 'yield'] : ['yield', 'absorb'])
    expect(theirs.reason).toBe(ours.reason)
  })
})
