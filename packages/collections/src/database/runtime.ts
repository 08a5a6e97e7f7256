import type { Endpoint } from '@mosaik/core'
import { CollectionRuntime } from '../host/runtime.ts'
import type { CollectionLog } from '../host/log.ts'
import type { MemoryBudget } from '../host/memory-budget.ts'
import type { HostedSlots } from '../host/copy-runtime.ts'
import type { CollectionOptions } from '../types/collection.ts'
import { type DatabaseCommand, transactionParts } from './machine/commands.ts'
import { DatabaseMachine } from './machine/machine.ts'
import type { Slot } from './machine/slots.ts'
import type { DatabaseState } from './machine/state.ts'
import { databaseIdOf } from './options.ts'

export type DatabaseRuntime = CollectionRuntime<DatabaseState>

/** What a database runs on. */
export interface DatabaseEnvironment {
  readonly endpoint: Endpoint
  readonly memory: MemoryBudget
  /** Returns the log that feeds the database's new state machine. */
  openLog(machine: DatabaseMachine): CollectionLog
}

export function hostDatabase(
  name: string,
  options: CollectionOptions,
  { endpoint, memory, openLog }: DatabaseEnvironment,
): DatabaseRuntime {
  const machine = new DatabaseMachine()
  const { state } = machine
  const slots: HostedSlots = {
    timers: state.agenda,
    isHeld: () => state.isHeld,
    mismatchOf: (slot) => state.slots.mismatchOf(slot as Slot),
    machines: () => state.slots.existing.values().map((slot) => slot.machine),
    creates: createsData,
    freesRoom,
    neverGrows: ({ to, method }: DatabaseCommand) => to?.machine.methods.get(method)?.grows === 'never',
    route: routeLeases,
  }
  const subject = { id: databaseIdOf(name), name, kind: 'database', metricName: 'database', options, machine } as const
  return new CollectionRuntime({ ...subject, endpoint, memory, log: openLog(machine), hasGate: true, slots })
}

/** The database keeps the leases of all its collections, so their commands go to it. */
function routeLeases(command: DatabaseCommand): DatabaseCommand {
  const { method, args, to } = command
  if (method === '~open') return { method, args: [...args, to?.address ?? ''] }
  if (method === '~renew') return { method, args: [args] }
  return method === '~revoke' ? { method, args } : command
}

/**
 * Whether a command creates a collection, which takes memory even while it is empty. Locks are exempt, because they must work at
 * the memory limit.
 */
function createsData(command: DatabaseCommand): boolean {
  const { to } = command
  if (to === undefined) return transactionParts(command)?.some(createsData) === true
  return !to.exists && to.kind !== 'locks' && to.machine.creates(command)
}

/** Whether a command is a transaction that removes at least as much as it adds. */
function freesRoom(command: DatabaseCommand): boolean {
  const growths = (transactionParts(command) ?? []).map((part) => part.to?.machine.growthOf(part) ?? 0)
  return growths.some((bytes) => bytes < 0) && growths.reduce((sum, bytes) => sum + bytes) <= 0
}
