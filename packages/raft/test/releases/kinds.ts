import type { Collections, Database, OpenOptions } from '@mosaik/collections'
import { RETAINED } from './mixed.ts'
import type { Join, Part } from './mixed.ts'
import type { Release } from './released.ts'

/** A collection of lines. A Cell holds the last line written, a Once the first. */
export interface Lines extends Part {
  remove(line: string): Promise<unknown>
  /** Removes and returns the first line: a Vec and a PriorityQueue by position, the others by name. */
  pop(): Promise<string | undefined>
}

export interface DatabasePart extends Part {
  readonly db: Database
}

export type Kind = 'Cell' | 'Map' | 'Once' | 'PriorityQueue' | 'Set' | 'Vec'

const FAST = { consensus: 'fast' } as const
const CALL = { timeout: '20s' } as const

const retention = { entries: RETAINED }

function kind(
  open: (program: Release, collections: Collections, options: OpenOptions) => Omit<Lines, 'pop'> & Partial<Lines>,
): Join<Lines> {
  return (program, groups, storage, reads) => {
    const options = { storage, preference: reads ? 'observer' : 'normal' } as const
    const part = open(program, program.createCollections(groups), { ...options, retention: { ...retention, resubmitBytes: 0 } })
    const pop = async (): Promise<string | undefined> => {
      const [first] = part.lines()
      if (first !== undefined) await part.remove(first)
      return first
    }
    return { pop, ...part }
  }
}

/** A Map in a database with `replicas: 3`. */
export const database: Join<DatabasePart> = (program, groups, storage, reads) => {
  const options = { storage, preference: reads ? 'observer' : 'normal', retention: { ...retention, resubmitBytes: 0 } } as const
  const db = program.openDatabase(program.createCollections(groups), 'shop', { ...FAST, ...options, replicas: 3 })
  const map = db.writer(program.defineMap<string, string>('lines'))
  return {
    db,
    group: db.group,
    write: async (line) => (await map.insert(line, line, CALL)).result === undefined,
    lines: () => [...map.values()],
  }
}

const listOf = (line: string | undefined): string[] => (line === undefined ? [] : [line])

export const KINDS: Readonly<Record<Kind, Join<Lines>>> = {
  Vec: kind((program, collections, options) => {
    const vec = collections.writer(program.defineVec<string>('lines', undefined, FAST), options)
    return {
      group: vec.group,
      write: async (line) => (await vec.pushBack(line, CALL)).result > 0,
      remove: (line) => vec.remove(vec.includes(line) ? vec.indexOf(line) : vec.length, CALL),
      pop: async () => (await vec.popFront(CALL)).result,
      lines: () => [...vec],
    }
  }),
  Map: kind((program, collections, options) => {
    const map = collections.writer(program.defineMap<string, string>('lines', undefined, FAST), options)
    return {
      group: map.group,
      write: async (line) => (await map.insert(line, line, CALL)).result === undefined,
      remove: (line) => map.remove(line, CALL),
      lines: () => [...map.values()],
    }
  }),
  Set: kind((program, collections, options) => {
    const set = collections.writer(program.defineSet<string>('lines', undefined, FAST), options)
    return {
      group: set.group,
      write: async (line) => (await set.insert(line, CALL)).result,
      remove: (line) => set.remove(line, CALL),
      lines: () => [...set],
    }
  }),
  PriorityQueue: kind((program, collections, options) => {
    const queue = collections.writer(program.definePriorityQueue<string, string, string>('lines', {}, FAST), options)
    return {
      group: queue.group,
      write: async (line) => (await queue.insert(line, line, line, CALL)).result === undefined,
      remove: (line) => queue.remove(line, CALL),
      pop: async () => (await queue.popMin(CALL)).result?.[2],
      lines: () => [...queue].map(([, , line]) => line),
    }
  }),
  Cell: kind((program, collections, options) => {
    const cell = collections.writer(program.defineCell<string>('lines', undefined, FAST), options)
    return {
      group: cell.group,
      write: async (line) => (await cell.write(line, CALL)).result !== line,
      remove: (line) => cell.compareExchange(line, undefined, CALL),
      lines: () => listOf(cell.get()),
    }
  }),
  Once: kind((program, collections, options) => {
    const once = collections.writer(program.defineOnce<string>('lines', undefined, FAST), options)
    return {
      group: once.group,
      write: async (line) => (await once.write(line, CALL)).result,
      remove: async () => {},
      lines: () => listOf(once.get()),
    }
  }),
}
