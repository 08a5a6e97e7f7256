import { MosaikError } from '@mosaik/node'
import type { MapFeature, MapMember, MapRun, MapStep } from './rules.ts'

interface LeasedKey {
  readonly owner: MapMember
  /** The value that the owner has given the key: undefined after a removal, and `open` while that is not known. */
  value: number | undefined | 'open'
  /** Virtual time of the owner's last call, or of a later expiry. `leases-last` judges whether that expiry was justified. */
  changedAt: number
  /** Whether a watch has shown the entry expire since the owner's last call. */
  hasExpired: boolean
}

/** Leased entries. Each process has two keys, which it inserts and removes. */
export class PresenceFeature implements MapFeature {
  readonly #run: MapRun
  readonly #keys = new Map<string, LeasedKey>()
  #values = 0

  constructor(run: MapRun) {
    this.#run = run
  }

  start(member: MapMember): void {
    for (const gapMs of [4_000, 10_000]) {
      const key = `lease/${member.name}/${gapMs}`
      const record: LeasedKey = { owner: member, value: undefined, changedAt: 0, hasExpired: false }
      this.#keys.set(key, record)
      member.spawn(() => this.#write(key, record).then(() => member.repeat(gapMs, () => this.#write(key, record))))
    }
  }

  onStep({ type, entries, isNews }: MapStep): void {
    const run = this.#run
    for (const { key, value } of isNews ? entries : []) {
      const record = this.#keys.get(key)
      if (record === undefined) continue
      if (type === 'write' && record.hasExpired && value === record.value) run.count('leased entries inserted again')
      if (type !== 'expire') continue
      record.hasExpired = true
      record.changedAt = run.now
      if (!record.owner.isRunning) run.count('entries ended with their owner')
      else if (!record.owner.mayLoseLease) run.violate('leases-last', `${key} has expired, although its owner was not interrupted`)
    }
  }

  check(members: readonly MapMember[]): void {
    const { interruptions } = this.#run
    const reader = members.find(({ isServed }) => isServed)
    if (reader === undefined) return
    for (const [key, { owner, value, changedAt }] of this.#keys) {
      const shown = reader.handle.get(key)
      // A write of unknown outcome may have landed under a lease that the owner has lost. A close ends only the current lease.
      const isOverdue = owner.isLeaseOverdue && (value !== 'open' || !owner.mayLoseLease || interruptions.isLeaseOverdue(owner.endedAt))
      if (shown !== undefined && isOverdue) this.#run.violate('leases-end', `${key} is there, although its owner has ended`)
      if (!owner.isServed || value === 'open' || shown === value || !interruptions.isOverdue(changedAt, 0)) continue
      if (interruptions.hasOnlyLiveLeases && interruptions.isLeaseOverdue(0))
        this.#run.violate('owners-keep-entries', `${key} is ${shown}, but its owner has set it to ${value}`)
    }
  }

  async #write(key: string, record: LeasedKey): Promise<void> {
    const { owner } = record
    const value = record.value !== undefined && owner.draw.chance(0.4) ? undefined : ++this.#values
    Object.assign(record, { value: 'open', hasExpired: false })
    const [store, remove] = owner.draw.pick([
      ['insert', 'remove'],
      ['set', 'delete'],
    ] as const)
    const write = value === undefined ? owner.handle[remove](key) : owner.handle[store](key, value, { lease: true })
    // A leased write may report that its lease has ended meanwhile. The handle then does not insert the entry again.
    const onError = (error: unknown): unknown =>
      MosaikError.is(error, 'ERR_LEASE_LOST') && owner.mayLoseLease ? undefined : Promise.reject(error)
    const end = await owner.call(`write of ${value} to ${key}`, () => write.catch(onError))
    if (end.type === 'returned' && end.value !== undefined) Object.assign(record, { value, changedAt: this.#run.now })
  }
}
