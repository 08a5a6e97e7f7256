/**
 * The deterministic, synchronous state machine of each kind of collection.
 *
 * @module
 */
export { cellMachine, onceMachine } from './cell/machine.ts'
export { mapMachine } from './map/machine/machine.ts'
export { priorityQueueMachine } from './priority-queue/machine.ts'
export { outcomeOf } from '../machine/reply.ts'
export { setMachine } from './set/machine.ts'
export { vecMachine } from './vec/machine.ts'
export type * from '../machine/types.ts'
