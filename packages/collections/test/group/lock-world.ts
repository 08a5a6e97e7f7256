import { silentLogger } from '@mosaik/core'
import { defineLocks } from '../../src/index.ts'
import type { HeldLock, LocksWriter, OpenOptions } from '../../src/index.ts'
import type { CollectionWorld, Node } from './world.ts'

export const Locks = defineLocks('locks')

export interface Member {
  readonly node: Node
  readonly locks: LocksWriter
}

/** Starts members of `Locks`, and returns them when all that may vote do. The leader comes first. */
export async function members(
  world: CollectionWorld,
  count: number,
  options?: OpenOptions,
  definition = Locks,
): Promise<[Member, Member, Member, ...Member[]]> {
  const nodes = await world.some(count, { logger: silentLogger })
  const all = nodes.map((node) => ({ node, locks: node.collections.writer(definition, options) }))
  await world.together(...all.map(({ locks }) => locks))
  const voters = (): number => all[0]!.locks.group.members.value.filter(({ standing }) => standing === 'voter').length
  await world.until(
    () => voters() === count,
    () => `${count} voters`,
  )
  return all.toSorted((a, b) => Number(b.locks.group.isLeader) - Number(a.locks.group.isLeader)) as [Member, Member, Member]
}

/** Starts a member that never votes, and waits until it has caught up. */
export async function observer(world: CollectionWorld, options?: OpenOptions): Promise<Member> {
  const node = await world.node({ logger: silentLogger })
  const locks = node.collections.writer(Locks, { preference: 'observer', ...options })
  await world.run(locks.when.online())
  return { node, locks }
}

/** The progress of an `acquire` call. Times are virtual, in ms. */
export interface Attempt {
  lock?: HeldLock
  grantedAt?: number
  endedAt?: number
  error?: unknown
}

export function follow(world: CollectionWorld, acquired: Promise<HeldLock>): Attempt {
  const attempt: Attempt = {}
  acquired.then(
    (lock) => {
      Object.assign(attempt, { lock, grantedAt: world.sim.now })
      lock.signal.addEventListener('abort', () => void (attempt.endedAt = world.sim.now))
    },
    (error: unknown) => void (attempt.error = error),
  )
  return attempt
}

export async function granted(world: CollectionWorld, attempt: Attempt): Promise<HeldLock> {
  await world.until(
    () => attempt.lock !== undefined,
    () => `a grant, but the error is ${String(attempt.error)}`,
    120_000,
  )
  return attempt.lock!
}

/** Returns the code with which a signal has aborted. */
export function endOf({ signal }: { readonly signal: AbortSignal }): string | undefined {
  return (signal.reason as { code?: string } | undefined)?.code
}

/** Returns the value of a node's only series of `mosaik.collections.<name>`. */
export function metric({ endpoint }: Node, name: string): number | undefined {
  const found = new RegExp(`^mosaik_collections_${name.replaceAll('.', '_')}\\{.*\\} (\\S+)$`, 'm').exec(endpoint.metrics.text())
  return found === null ? undefined : Number(found[1])
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = []
  for await (const item of items) all.push(item)
  return all
}
