/**
 * The deterministic, synchronous state machine of each kind of collection.
 *
 * @module
 */
export { cellMachine, onceMachine } from './cell-and-once.ts'
export { mapMachine } from './map.ts'
export { priorityQueueMachine } from './priority-queue.ts'
export { outcomeOf } from './reply.ts'
export { setMachine } from './set.ts'
export { vecMachine } from './vec.ts'
export type * from './types.ts'
