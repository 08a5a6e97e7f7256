/** The oracle of the world `history`. It imports nothing, and knows only what the callers have sent and when they got their answers. */

/** Each store has a group of its own: a Map in a database, a standalone Map, a table of `openSql`, and the program's own state machine. */
export const STORES = ['database', 'collection', 'sql', 'ledger'] as const
export type StoreName = (typeof STORES)[number]

export type StoredValues = ReadonlyMap<number, number>

/** Two true times, in virtual ms. */
export interface TimeSpan {
  readonly from: number
  readonly to: number
}

/** A change of a key takes effect between `from` and `to`. `to` is infinite while its outcome is unknown. */
interface Change extends TimeSpan {
  /** The key has one of these values afterwards. Undefined means that it is absent. */
  readonly values: readonly (number | undefined)[]
}

const AT_FIRST: Change = { from: -Infinity, to: -Infinity, values: [undefined] }

/** All changes of one store. */
export class WriteRecord {
  readonly #changes = new Map<number, Change[]>()

  /** Notes a write or, without a value, a removal. Returns the function that notes its acknowledgement. */
  send(key: number, value: number | undefined, at: number): (acknowledgedAt: number) => void {
    const change = { from: at, to: Infinity, values: [value] }
    this.#changes.getOrInsert(key, [AT_FIRST]).push(change)
    return (acknowledgedAt) => {
      change.to = acknowledgedAt
    }
  }

  /** Notes a restore that has ended. It changes every key, also those that were written while it ran. */
  replace(contents: StoredValues, span: TimeSpan): void {
    for (const [key, changes] of this.#changes) changes.push({ ...span, values: [contents.get(key)] })
  }

  /** Notes that the store has returned to its state of the time `copiedAt`. */
  rewind(copiedAt: number, at: number): void {
    for (const changes of this.#changes.values())
      changes.push({ from: at, to: at, values: possibleValues(changes, { from: copiedAt, to: copiedAt }) })
  }

  /** Says what is wrong with `contents` as the state of a moment, or returns undefined. */
  judge(contents: StoredValues, moment: TimeSpan): string | undefined {
    for (const key of new Set([...this.#changes.keys(), ...contents.keys()])) {
      const changes = this.#changes.get(key) ?? [AT_FIRST]
      const possible = possibleValues(changes, moment)
      if (possible.includes(contents.get(key))) continue
      const story = changes.slice(1).map(({ from, to, values }) => `${describe(values)} between ${from} and ${to} ms`)
      return `the key ${key} is ${describe([contents.get(key)])} instead of ${describe(possible)}; it became ${story.join(', ')}`
    }
    return undefined
  }
}

/** A change may show if it was sent before the moment ended, unless a later one was acknowledged before the moment began. */
function possibleValues(changes: readonly Change[], moment: TimeSpan): (number | undefined)[] {
  const acknowledged = changes.filter(({ to }) => to < moment.from)
  const isOverwritten = (change: Change): boolean => acknowledged.some(({ from }) => from > change.to)
  return changes.filter((change) => change.from <= moment.to && !isOverwritten(change)).flatMap(({ values }) => values)
}

function describe(values: readonly (number | undefined)[]): string {
  return values.map((value) => value ?? 'absent').join(' or ')
}
