import { partsOf } from '../src/definition.ts'
import { DATABASE } from '../src/database/options.ts'
import { type Collection, type Definition, openDatabase } from '../src/index.ts'

/** Whether the project `database` runs this test. It repeats the tests of standalone collections in databases. */
export const IN_DATABASE: boolean = process.env['FORM'] === 'database'

const isOfGroup = ([name]: [string, unknown]) => DATABASE.names.has(name)
const pick = (options: object | undefined, keeps: (entry: [string, unknown]) => boolean) =>
  Object.fromEntries(Object.entries(options ?? {}).filter(keeps))

/** In that project, returns collections that open each definition in a database, which closes with its last handle. */
export function inForm<C extends Parameters<typeof openDatabase>[0]>(collections: C): C {
  if (!IN_DATABASE) return collections
  const handles = new Map()
  const open = (role: 'reader' | 'writer') => (definition: Definition<Collection<unknown>, Collection<unknown>>, options?: object) => {
    const parts = partsOf(definition)
    const own = pick(parts.options, (entry) => entry[0] === 'retention' || !isOfGroup(entry))
    const ofGroup = { ...pick(parts.options, ([name]) => !(name in own)), ...pick(options, isOfGroup) }
    if (ofGroup['sync']?.fetchBatchSize > 0) ofGroup['sync'] = { ...ofGroup['sync'], fetchBatchSize: undefined }
    const isOpen = [...handles.keys()].some(({ name, isUsable }) => name === definition.name && isUsable)
    const database = openDatabase(
      collections,
      definition.name,
      isOpen ? {} : { ...(role === 'reader' && { preference: 'observer' }), ...ofGroup },
    )
    const handle = database[role](
      { ...definition, [Symbol.for('mosaik.collection')]: { ...parts, options: own } },
      pick(options, (entry) => !isOfGroup(entry)),
    )
    const all = handles.get(database) ?? new Set()
    handles.set(database, all.add(handle))
    const close = handle.close.bind(handle)
    const leave = async () => {
      const isOwnCall = Reflect.get(database, 'isUsable')
      await close()
      if (all.delete(handle) && all.size === 0 && isOwnCall) await database.close()
    }
    return Object.defineProperty(handle, 'close', { value: leave })
  }
  const close = () => collections.close()
  const steps = Object.fromEntries(
    ['windDown', 'drain', 'finish'].map((step) => [
      step,
      (ms: number) => (Reflect.get(collections, step) as (ms: number) => unknown).call(collections, ms),
    ]),
  )
  const describe = () => [...handles.keys()].flatMap((database) => database.describe())
  return { ...steps, reader: open('reader'), writer: open('writer'), describe, close, [Symbol.asyncDispose]: close } as unknown as C
}
