import { versionText } from '../../operations/oracle/calls.ts'
import type { MapFeature, MapMember, MapRun, MapStep, ShownMap } from './rules.ts'

const METHODS = ['set', 'set', 'set', 'delete', 'insert', 'remove'] as const

/** The last call for a key. `value` is undefined for a removal. */
interface LastWrite {
  readonly value: number | undefined
  /** Virtual time at which the call returned. Undefined if it has not. */
  returnedAt: number | undefined
}

/** Bursts of `set` and `delete` among other writes. Each process has three keys, and writes ever higher numbers to them. */
export class BatchFeature implements MapFeature {
  readonly #run: MapRun
  readonly #last = new Map<string, LastWrite>()
  #values = 0

  constructor(run: MapRun) {
    this.#run = run
  }

  start(member: MapMember): void {
    member.repeat(4_000, async () => {
      const versions = await Promise.all(Array.from({ length: member.draw.int(1, 6) }, () => this.#write(member)))
      const known = versions.filter((version) => version !== undefined)
      if (new Set(known).size < known.length) this.#run.count('writes that shared a version')
    })
  }

  onStep({ type, entries, before, version }: MapStep): void {
    if (type === 'reset' || this.#run.interruptions.hasForkedSince(0)) return
    for (const { key, value } of entries) {
      if (value === undefined || !key.startsWith('set/')) continue
      const owner = key.slice(0, -1)
      const highest = Math.max(...[0, 1, 2].map((each) => before.get(owner + each) ?? 0))
      if (value <= highest) this.#run.violate('writes-keep-order', `${key} gets ${value} after ${highest}, at ${versionText(version)}`)
    }
  }

  conclude(state: ShownMap): void {
    const { interruptions } = this.#run
    for (const [key, { value, returnedAt }] of interruptions.hasForkedSince(0) ? [] : this.#last) {
      if (returnedAt !== undefined && !interruptions.mayHaveLost(returnedAt) && state.get(key) !== value)
        this.#run.violate('writes-keep-order', `${key} is ${state.get(key)}, but its last write was ${value}`)
    }
  }

  /** Returns the version of the write, if it has succeeded. */
  async #write(member: MapMember): Promise<string | undefined> {
    const { handle, draw } = member
    const [method, key] = [draw.pick(METHODS), `set/${member.name}/${draw.int(0, 2)}`]
    const value = method === 'set' || method === 'insert' ? ++this.#values : undefined
    const write: LastWrite = { value, returnedAt: undefined }
    this.#last.set(key, write)
    const end = await member.call(`${method} of ${key} (${value})`, () => handle[method](key, value as never))
    if (end.type !== 'returned') return undefined
    write.returnedAt = this.#run.now
    return versionText(end.value.version)
  }
}
