import { MosaikError, peerIdOf, secretKey, uniqueId } from '@mosaik/core'
import type { Draw } from '../../draw.ts'
import { TAGS } from '../plan/plan.ts'
import { createPass } from './pass.ts'
import type { NodeProcess } from '../world/records.ts'
import type { NetworkSim } from '../world/network-sim.ts'

const RENEWED_FOR_MS = 12_000
/** Time within which `syncWith` must settle, in ms. It covers dialling, plus every timeout of the sync protocol. */
const SYNC_MS = 90_000
/**
 * Threshold for detecting that a simulated clock has jumped, in ms. A clock counts as having jumped if its offset
 * changes by more than this during a call of `syncWith`.
 */
const LEAP_MS = 500
export const RENEW_EVERY_MS = 4_000
/**
 * Lifetime of a ticket that is never renewed, in ms. It is short, so that the ticket expires while the simulation is
 * still injecting faults, even if the node's clock runs slow.
 */
const LAPSES_AFTER_MS = 3_000

/** Adds a node's ticket, and keeps renewing it if the test scenario says so. */
export async function runPass(proc: NodeProcess): Promise<void> {
  const { discovery } = proc.network
  const { pass: kind } = proc.machine.plan
  if (kind === 'none') return
  const lasts = kind === 'renewed' ? RENEWED_FOR_MS : proc.number === 1 ? LAPSES_AFTER_MS : 1
  discovery.addTicket(createPass(kind === 'forever' ? 'never' : proc.clock.now() + lasts))
  while (kind === 'renewed') {
    await proc.sleep(RENEW_EVERY_MS)
    if (!proc.isOpen) return
    discovery.replaceTicket(createPass(proc.clock.now() + RENEWED_FOR_MS))
  }
}

/** Randomly changes a node's own entry and edits its catalog, until the fault phase ends. */
export async function injectCatalogFaults(sim: NetworkSim, proc: NodeProcess, draw: Draw): Promise<void> {
  const carried: { readonly from: NodeProcess; readonly bytes: Uint8Array }[] = []
  for (;;) {
    await proc.sleep(draw.around(2_500))
    if (!proc.isOpen || sim.phase !== 'safety') return
    const { discovery } = proc.network
    const other = draw.pick(sim.open)
    if (proc.machine.plan.fickle && draw.chance(0.5)) toggle(proc, draw.pick(TAGS))
    if (draw.chance(0.2)) insert(sim, proc, draw, other)
    if (draw.chance(0.15)) discovery.remove(draw.pick([...proc.inserted, other.peerId]))
    if (draw.chance(0.2)) carried.push({ from: other, bytes: other.network.discovery.exportMe() })
    const letter = carried[draw.int(0, carried.length * 2)]
    if (letter !== undefined) feed(sim, proc, letter)
    if (other !== proc && draw.chance(0.4)) await sync(sim, proc, other)
  }
}

/**
 * Removes the unsigned entries that the simulation has inserted into the process's catalog. They would otherwise stay
 * forever.
 */
export function undoCatalogFaults(proc: NodeProcess): void {
  proc.network.discovery.clearUnsigned()
  proc.inserted.clear()
}

function toggle(proc: NodeProcess, tag: string): void {
  const { discovery } = proc.network
  if (discovery.me.hasTag(tag)) discovery.removeTags(tag)
  else discovery.addTags(tag)
}

/** Inserts an unsigned entry, for either an invented or an existing peer. */
function insert(sim: NetworkSim, proc: NodeProcess, draw: Draw, other: NodeProcess): void {
  const { discovery } = proc.network
  const invented = draw.chance(0.6) || other.machine.plan.network !== proc.machine.plan.network
  const peerId = invented ? peerIdOf(secretKey(`nobody ${sim.plan.seed} ${draw.int(1, 5)}`)) : other.peerId
  const addresses = invented ? ['/ip4/127.0.0.1/udp/9/quic-v1'] : other.network.local.addresses
  const streams = sim.plan.streams.filter(() => draw.chance(0.3)).map((name) => uniqueId(name))
  if (discovery.insert({ peerId, addresses, streams, tags: draw.some(TAGS, 1) })) proc.inserted.add(peerId)
}

function feed(sim: NetworkSim, proc: NodeProcess, { from, bytes }: { readonly from: NodeProcess; readonly bytes: Uint8Array }): void {
  const taken = proc.network.discovery.feed(bytes)
  if (!taken || from.machine.plan.network === proc.machine.plan.network) return
  sim.fail(
    'networks-apart',
    'entries of other networks are refused (Discovery.feed)',
    `${proc.name} accepted an entry of ${from.name}, which is in another network`,
  )
}

/** Calls `syncWith`. The call may fail for many reasons, but if it succeeds, the invariants check its result. */
async function sync(sim: NetworkSim, proc: NodeProcess, other: NodeProcess): Promise<void> {
  const known = [...other.network.discovery.catalog.value, other.network.discovery.me]
  const began = proc.clock.now()
  const offsets = (): number[] => [proc, other].map(({ clock }) => clock.now() - sim.now)
  const before = offsets()
  try {
    await proc.expect(proc.network.discovery.syncWith(other.peerId), `syncWith(${other.name})`, sim.now, SYNC_MS)
  } catch (error) {
    if (MosaikError.is(error)) return
    throw error
  }
  // Skip the check below if the peer stopped or a clock jumped during `syncWith`, which may take seconds. The check
  // uses the peer's catalog to work out which entries the sync must have delivered. After a stop or a jump, that
  // catalog is unreliable: it may have lost entries, or replaced an entry with a version dated too far in the future.
  if (!other.isOpen || offsets().some((offset, i) => Math.abs(offset - (before[i] ?? 0)) > LEAP_MS)) return
  const { catalog, me } = other.network.discovery
  const latest = began + sim.plan.discovery.maxTimeDrift
  const kept = known.filter(({ peerId, updatedAt }) => {
    const present = peerId === me.peerId ? me : catalog.value.get(peerId)
    return present !== undefined && present.updatedAt >= updatedAt && present.updatedAt <= latest
  })
  sim.notify((probe) => probe.onSynced?.(proc, other, kept))
}
