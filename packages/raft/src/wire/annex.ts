import { canonical, decodeCanonical } from '@mosaik/core'
import type { StampRange } from '../logic/lineage/coverage.ts'
import type { BatchName } from '../logic/lineage/unmerged.ts'
import type { SnapshotItem, SnapshotSource } from '../types.ts'
import { sectionOf } from './chunks.ts'
import { count, flag, listOf, malformed, optional, toCanonical, record, type Shape, text, UnsupportedError } from './shape.ts'

// The annex of a snapshot holds what merges need. It is not under the snapshot's root, so members of earlier versions compute the same root.

/** The sections of an annex follow those of the state. `CONTRIBUTION` is only stored, and never sent. */
const [COVERAGE, STAMPS, STAGED, CONTRIBUTION] = [2, 3, 4, 5]
const RANGES_PER_RECORD = 1_024
const MAX_IDS = 1_024
const KEY_BYTES = 4
const EMPTY: SnapshotSource = { count: 0, items: () => [] }

/** A state in the form in which it is contributed. */
export interface Records {
  /** Records of `encodeCoverage`. */
  readonly coverage: readonly Uint8Array[]
  /** Records of the machine. */
  readonly entries: Iterable<Uint8Array>
}

/** The pieces of a contribution that have arrived. */
export interface Staged extends Records {
  readonly id: string
  readonly entries: readonly Uint8Array[]
}

/** A state of this member that its lineage has not merged yet. */
export interface Contribution extends Records {
  /** The same on all members that hold the same state. */
  readonly id: string
  /** Names of the ended lineages whose writes it holds. */
  readonly lineages: readonly string[]
  /** The entry that changed the state last, if the state is that of one log. */
  readonly lastWrite?: BatchName
}

/** `Stamps` is a view of the machine's stamps, or the items of one. */
export interface Annex<Stamps> {
  readonly coverage: readonly StampRange[]
  /** Undefined for a machine that does not merge states. */
  readonly stamps: Stamps | undefined
  readonly staged: readonly Staged[]
  /** Ids of the latest contributions that were merged, oldest first. */
  readonly merged: readonly string[]
}

export type AnnexView = Annex<SnapshotSource>
export type ReceivedAnnex = Annex<readonly SnapshotItem[]>

interface Head {
  readonly hasStamps: boolean
  readonly merged: readonly string[]
  readonly staged: readonly { readonly id: string; readonly coverage: number; readonly entries: number }[]
}

const headShape: Shape<Head> = record<Head>({
  hasStamps: flag,
  merged: listOf(text, MAX_IDS),
  staged: listOf(record<Head['staged'][number]>({ id: text, coverage: count, entries: count }), MAX_IDS),
})
const contributionShape = record<Omit<Contribution, keyof Records> & { coverage: number }>({
  id: text,
  lineages: listOf(text, MAX_IDS),
  lastWrite: optional(record<BatchName>({ session: text, number: count })),
  coverage: count,
})

const rangeShape: Shape<StampRange> = (value, what) => {
  if (!Array.isArray(value) || value.length !== 4) throw malformed(what)
  const [from, length, usedAt] = value.slice(1).map((each) => count(each, what)) as [number, number, number]
  return { session: text(value[0], what), from, to: count(from + length, what), usedAt }
}
const rangesShape = listOf(rangeShape, RANGES_PER_RECORD)

export function encodeCoverage(ranges: readonly StampRange[]): Uint8Array[] {
  return Array.from({ length: recordsOf(ranges) }, (_, number) => coverageRecord(ranges, number))
}

/** Throws `ERR_PROTOCOL`. */
export function decodeCoverage(bytes: Uint8Array): readonly StampRange[] {
  return rangesShape(decodeCanonical(bytes), 'coverage')
}

function recordsOf(ranges: readonly StampRange[]): number {
  return Math.ceil(ranges.length / RANGES_PER_RECORD)
}

function coverageRecord(ranges: readonly StampRange[], number: number): Uint8Array {
  const some = ranges.slice(number * RANGES_PER_RECORD, (number + 1) * RANGES_PER_RECORD)
  return canonical(some.map(({ session, from, to, usedAt }) => [session, from, to - from, usedAt]))
}

/** Returns the sections of an annex for a `Chunker`, with empty ones in place of the state's. */
export function annexSections(annex: AnnexView | undefined, contributions: readonly Contribution[] = []): readonly SnapshotSource[] {
  const own = contributions.length === 0 ? EMPTY : contributionSource(contributions)
  if (annex === undefined) return [EMPTY, EMPTY, EMPTY, EMPTY, EMPTY, own]
  const { coverage, stamps, staged, merged } = annex
  const sizes = staged.map((each) => ({ id: each.id, coverage: each.coverage.length, entries: each.entries.length }))
  const head = canonical({ hasStamps: stamps !== undefined, merged, staged: sizes })
  const pieces = staged.flatMap((each) => [...each.coverage, ...each.entries])
  const covered = numbered(1 + recordsOf(coverage), (number) => (number === 0 ? head : coverageRecord(coverage, number - 1)))
  return [EMPTY, EMPTY, covered, stamps ?? EMPTY, numbered(pieces.length, (number) => pieces[number] as Uint8Array), own]
}

/** A section whose keys are the numbers from 0 on. */
function numbered(length: number, valueAt: (number: number) => Uint8Array): SnapshotSource {
  return {
    count: length,
    *items(from) {
      for (let at = from === undefined ? 0 : Buffer.from(from).readUInt32BE(); at < length; at++) yield [keyOf(at), valueAt(at)]
    },
  }
}

/** A section that is only ever read from its beginning, so that its length need not be known. A key begins with its contribution's number. */
function contributionSource(contributions: readonly Contribution[]): SnapshotSource {
  return {
    count: Number.NaN,
    *items() {
      for (const [number, { coverage, entries, ...head }] of contributions.entries()) {
        let at = 0
        for (const values of [[canonical(toCanonical({ ...head, coverage: coverage.length }))], coverage, entries]) {
          for (const value of values) yield [Uint8Array.of(number, ...keyOf(at++)), value]
        }
      }
    },
  }
}

function keyOf(number: number): Uint8Array {
  const key = Buffer.alloc(KEY_BYTES)
  key.writeUInt32BE(number)
  return key
}

export function isAnnexChunk(chunk: Uint8Array): boolean {
  return sectionOf(chunk) >= COVERAGE && sectionOf(chunk) <= CONTRIBUTION
}

/** Builds an annex from its items. Its methods throw `ERR_PROTOCOL`. */
export class AnnexReceiver {
  #head: Head | undefined
  readonly #coverage: StampRange[] = []
  readonly #stamps: SnapshotItem[] = []
  readonly #pieces: Uint8Array[] = []
  readonly #contributions = new Map<number | undefined, Uint8Array[]>()

  add(section: number, items: readonly SnapshotItem[]): void {
    for (const item of items) {
      const [key, value] = item
      if (section === COVERAGE && this.#head === undefined) this.#head = headShape(decodeCanonical(value), 'annex')
      else if (section === COVERAGE) this.#coverage.push(...decodeCoverage(value))
      else if (section === STAMPS) this.#stamps.push(item)
      else if (section === STAGED) this.#pieces.push(value)
      else if (section === CONTRIBUTION) this.#recordsOf(key[0]).push(value)
      else throw new UnsupportedError(`section ${section} of an annex`)
    }
  }

  /** Returns undefined if no annex was added. */
  annex(): ReceivedAnnex | undefined {
    if (this.#head === undefined) return undefined
    const { hasStamps, merged } = this.#head
    let at = 0
    const take = (length: number): Uint8Array[] => this.#pieces.slice(at, (at += length))
    const staged = this.#head.staged.map(({ id, coverage, entries }) => ({ id, coverage: take(coverage), entries: take(entries) }))
    if (at !== this.#pieces.length) throw malformed('annex: the number of its pieces')
    return { coverage: this.#coverage, stamps: hasStamps ? this.#stamps : undefined, staged, merged }
  }

  contributions(): Contribution[] {
    return [...this.#contributions.values()].map(([head, ...records]) => {
      const { coverage, ...names } = contributionShape(decodeCanonical(head as Uint8Array), 'contribution')
      return { ...names, coverage: records.slice(0, coverage), entries: records.slice(coverage) }
    })
  }

  #recordsOf(contribution: number | undefined): Uint8Array[] {
    const records = this.#contributions.get(contribution) ?? []
    this.#contributions.set(contribution, records)
    return records
  }
}
