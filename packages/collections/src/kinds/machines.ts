/** The state machines of the plain kinds, for tests and benchmarks that compare them with those of earlier releases. */
export { cellMachine, type CellState, onceMachine } from './cell/machine.ts'
export { mapMachine } from './map/machine/machine.ts'
export { priorityQueueMachine, type PriorityQueueState } from './priority-queue/machine.ts'
export { outcomeOf } from '../machine/reply.ts'
export { setMachine, type SetState } from './set/machine.ts'
export { vecMachine, type VecState } from './vec/machine.ts'
export type * from '../machine/types.ts'
