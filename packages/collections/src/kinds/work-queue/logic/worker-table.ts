import { createKeyTree, type KeyTree } from '../../../logic/structures/key-tree.ts'
import type { Worker } from './job.ts'

/** The registered workers of a queue, and the choice of the worker that gets the next job. */
export class WorkerTable {
  /** The workers by id. Call `refreshAll` after replacing this tree. */
  byId: KeyTree<Worker> = createKeyTree()
  /** Grows whenever a worker comes, goes, or changes its number of places. */
  changes = 0
  /** The workers that have a free place. */
  readonly #free = new Map<string, Worker>()
  readonly #loadOf: (id: string) => number

  /** `loadOf` returns the number of active jobs of a worker. */
  constructor(loadOf: (id: string) => number) {
    this.#loadOf = loadOf
  }

  get hasFreePlace(): boolean {
    return this.#free.size > 0
  }

  set(worker: Worker): void {
    if (this.byId.set(worker.id, worker, 0)?.places !== worker.places) this.changes++
    this.refresh(worker.id)
  }

  delete(id: string): void {
    this.changes++
    this.byId.delete(id)
    this.#free.delete(id)
  }

  /** Must be called when the load of a worker has changed. */
  refresh(id: string): void {
    const worker = this.byId.get(id)
    if (worker !== undefined && this.#loadOf(id) < worker.places) this.#free.set(id, worker)
    else this.#free.delete(id)
  }

  refreshAll(): void {
    this.changes++
    this.#free.clear()
    for (const id of this.byId.keys()) this.refresh(id)
  }

  /**
   * Returns the worker with the smallest share of its places in use; among equals, the one that has waited longest for
   * a job. The order of `#free` differs between members, so the choice must not depend on it.
   */
  choose(isEligible?: (worker: Worker) => boolean): Worker | undefined {
    let best: Worker | undefined
    let bestShare = 1
    for (const worker of this.#free.values()) {
      if (isEligible?.(worker) === false) continue
      const share = this.#loadOf(worker.id) / worker.places
      if (best !== undefined && (share - bestShare || worker.lastSerial - best.lastSerial || (worker.id < best.id ? -1 : 1)) > 0) continue
      best = worker
      bestShare = share
    }
    return best
  }
}
