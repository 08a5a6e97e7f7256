import type { DatabasePart } from '../kinds.ts'
import type { Run } from '../mixed.ts'

export const STORES: string = `${import.meta.dirname}/stores.json`

/** Opens one collection of each kind. */
export function shopOf({ db, program }: Run<DatabasePart>) {
  return {
    map: db.writer(program.defineMap<string, object>('map')),
    counts: db.writer(program.defineMap<string, number>('counts')),
    vec: db.writer(program.defineVec<string>('vec')),
    set: db.writer(program.defineSet<string>('set')),
    cell: db.writer(program.defineCell<string>('cell')),
    once: db.writer(program.defineOnce<string>('once')),
    ranks: db.writer(program.definePriorityQueue<number, string, string>('ranks')),
    locks: db.writer(program.defineLocks('locks')),
    jobs: db.writer(program.defineWorkQueue<string>('jobs')),
    topic: db.writer(program.defineTopic<string>('topic')),
  }
}
