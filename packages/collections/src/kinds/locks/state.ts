import type { CanonicalValue, PeerId } from '@mosaik/core'
import type { PreparedMerge } from '@mosaik/raft/internal'
import type { KeyTree } from '../../logic/structures/key-tree.ts'
import { MapView } from '../../logic/structures/map-view.ts'
import { holderOf, type LockRequest, LockTable } from './logic/lock-table.ts'
import { asArray } from '../../logic/values/argument.ts'
import type { LockHolder } from './types.ts'
import { type Section, type TreeBuilder, treeSection, valueSection } from '../../machine/sections.ts'

/**
 * The leader's decision whether locks may be granted. It holds for one term, so a new leader or lineage grants nothing
 * until it has decided.
 */
export interface GateDecision {
  /** 0 before the first decision. */
  readonly term: number
  readonly lineage: string
  readonly isOpen: boolean
}

export const NO_GATE: GateDecision = { term: 0, lineage: '', isOpen: false }

/** The readable state of Locks. */
export class LocksState {
  table: LockTable = new LockTable()
  #gate: GateDecision = NO_GATE
  /** The database, whose gate applies instead. */
  readonly #shared: { readonly gate: GateDecision } | undefined
  /** Serial of the last request. */
  serial = 0
  /** Called on this member for each grant, while its command is applied. */
  readonly onGrant: Set<(request: LockRequest) => void> = new Set()

  constructor(shared?: { readonly gate: GateDecision }) {
    this.#shared = shared
  }

  get gate(): GateDecision {
    return this.#shared?.gate ?? this.#gate
  }

  set gate(gate: GateDecision) {
    this.#gate = gate
  }

  snapshot(): ReadonlyMap<string, readonly LockHolder[]> {
    return new HolderMap(this.table.requests.clone())
  }

  /** Prepares to tell the holders of tokens below `token` to release their locks. */
  outdate(token: number): PreparedMerge {
    const { table } = this
    const outdated = [...table.requests.values()].filter(({ grant }) => grant !== undefined && grant.token < token && !grant.isOutdated)
    const commit = (): void => {
      for (const request of outdated) table.put({ ...request, grant: request.grant && { ...request.grant, isOutdated: true } })
    }
    return { isChanged: outdated.length > 0, commit }
  }

  sections(): Section[] {
    const build = (): TreeBuilder<LockRequest> => {
      const table = new LockTable()
      const add = (_: string, data: CanonicalValue): LockRequest => {
        const request = requestOf(data)
        table.put(request)
        return request
      }
      return { add, commit: () => void (this.table = table) }
    }
    return [
      treeSection(() => this.table.requests, requestData, build),
      valueSection(
        () => [this.serial, this.#gate.term, this.#gate.lineage, this.#gate.isOpen],
        (data = [0, 0, '', false]) => {
          const [serial, term, lineage, isOpen] = asArray(data, 'gate', 4, 4) as [number, number, string, boolean]
          this.serial = serial
          this.gate = { term, lineage, isOpen }
        },
      ),
    ]
  }
}

function requestData({ serial, name, mode, peer, lease, number, grant }: LockRequest): CanonicalValue {
  return [serial, name, mode, peer, lease, number, ...(grant === undefined ? [] : [grant.token, grant.index, grant.isOutdated])]
}

function requestOf(data: CanonicalValue): LockRequest {
  type Fields = [number, string, LockHolder['mode'], PeerId, string, number, number | undefined, number, boolean]
  const [serial, name, mode, peer, lease, number, token, index, isOutdated] = asArray(data, 'request', 6, 9) as Fields
  return { serial, name, mode, peer, lease, number, grant: token === undefined ? undefined : { token, index, isOutdated } }
}

type Holders = readonly LockHolder[]

/** The holders of each lock at one moment. They are collected when the map is first read. */
class HolderMap extends MapView<string, Holders> {
  readonly #requests: KeyTree<LockRequest>
  #collected: Map<string, Holders> | undefined

  constructor(requests: KeyTree<LockRequest>) {
    super()
    this.#requests = requests
  }

  get size(): number {
    return this.#map.size
  }
  get(name: string): Holders | undefined {
    return this.#map.get(name)
  }
  has(name: string): boolean {
    return this.#map.has(name)
  }
  keys(): MapIterator<string> {
    return this.#map.keys()
  }
  values(): MapIterator<Holders> {
    return this.#map.values()
  }
  entries(): MapIterator<[string, Holders]> {
    return this.#map.entries()
  }

  get #map(): Map<string, Holders> {
    if (this.#collected !== undefined) return this.#collected
    const granted = this.#requests.values().filter(({ grant }) => grant !== undefined)
    const byName = Map.groupBy(granted, ({ name }) => name)
    return (this.#collected = new Map(Array.from(byName, ([name, requests]) => [name, requests.map(holderOf)])))
  }
}
