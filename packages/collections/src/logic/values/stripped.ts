import { kindOf } from './compare.ts'

type Fields = Readonly<Record<string, unknown>>

/** The names that lead to a field. Null stands for any item of an array or a Map, because items may have moved. */
export type FieldPath = readonly (string | null)[]

/** Returns the paths of the fields that a schema has removed when it turned `given` into `output`. */
export function strippedFields(given: unknown, output: unknown): FieldPath[] {
  const found = new Map<string, FieldPath>()
  const path: (string | null)[] = []
  const compare = (before: unknown, after: unknown): void => {
    if (before === after || typeof before !== 'object') return
    const kind = kindOf(before)
    if (kind !== kindOf(after)) return
    if (kind === 'object') compareFields(before as Fields, after as Fields)
    else compareItems(itemsOf(before), itemsOf(after))
  }
  const compareFields = (before: Fields, after: Fields): void => {
    for (const name of Object.keys(before)) {
      path.push(name)
      if (Object.hasOwn(after, name)) compare(before[name], after[name])
      else if (before[name] !== undefined) found.set(JSON.stringify(path), [...path])
      path.pop()
    }
  }
  const compareItems = (before: readonly unknown[], after: readonly unknown[]): void => {
    if (before.length !== after.length) return
    path.push(null)
    before.forEach((item, at) => compare(item, after[at]))
    path.pop()
  }
  compare(given, output)
  return [...found.values()]
}

/** Whether `value` has a field at `path`. */
export function hasField(value: unknown, path: FieldPath): boolean {
  const [name, ...rest] = path
  if (name === undefined) return value !== undefined
  if (name === null) return itemsOf(value).some((item) => hasField(item, rest))
  return kindOf(value) === 'object' && Object.hasOwn(value as Fields, name) && hasField((value as Fields)[name], rest)
}

function itemsOf(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value
  return kindOf(value) === 'map' ? [...(value as ReadonlyMap<unknown, unknown>).values()] : []
}
