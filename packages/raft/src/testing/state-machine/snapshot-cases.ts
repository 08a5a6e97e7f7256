import type { SnapshotItem } from '../../types.ts'
import { differenceOf } from '../machine-state.ts'
import type { History, TestedMachine, StateMachineCase } from './harness.ts'

/** Number of earlier snapshots that are checked again after each command. */
const KEPT = 4

/** Test cases for snapshots: a member must reach the same state whether it replays the log or installs a snapshot. */
export const snapshotCases: readonly StateMachineCase[] = [
  {
    name: 'a snapshot does not change when the state machine continues',
    run: (history) => {
      const replica = history.replica()
      const kept: { readonly at: number; readonly read: () => SnapshotItem[]; readonly before: readonly SnapshotItem[] }[] = []
      for (let i = 0; i < history.commands.length; i++) {
        kept.push({ at: i, read: replica.view(i), before: replica.state(i) })
        replica.apply(i)
        for (const { at, read, before } of kept) {
          const difference = differenceOf(read(), before)
          if (difference !== undefined) history.fail(i + 1, `the snapshot taken after ${at} commands has changed: ${difference}`)
        }
        if (kept.length === KEPT) kept.splice(history.below(KEPT), 1)
      }
    },
  },
  {
    name: 'installing a snapshot reproduces the state machine that it was taken of',
    run: (history) => {
      for (const at of history.points()) compareInstalled(history, at, history.replica(), 'a fresh state machine')
    },
  },
  {
    name: 'installing replaces everything that was there',
    run: (history) => {
      for (const at of history.points()) compareInstalled(history, at, history.replica(history.commands.length), 'a used state machine')
    },
  },
  {
    name: 'the same state is the same bytes, however it was reached',
    run: (history) => {
      const replayed = history.replica()
      let other = history.replica()
      const hops = new Set(history.points())
      for (let i = 0; i < history.commands.length; i++) {
        if (hops.has(i)) {
          const next = history.replica()
          next.install(other.state(i), i)
          other = next
        }
        replayed.apply(i)
        other.apply(i)
        const difference = differenceOf(other.state(i + 1), replayed.state(i + 1))
        if (difference !== undefined)
          history.fail(i + 1, `a state machine that installed a snapshot differs from one that applied every command: ${difference}`)
      }
    },
  },
]

/**
 * Takes a snapshot of a new machine after `at` commands, and installs it in `target`. Then applies the remaining
 * commands to both machines, and checks that they behave the same. `into` describes `target` for the error message.
 */
function compareInstalled(history: History, at: number, target: TestedMachine, into: string): void {
  const original = history.replica(at)
  const state = original.state(at)
  target.install(state, at)
  const difference = differenceOf(target.state(at), state)
  if (difference !== undefined)
    history.fail(at, `after a snapshot was installed in ${into}, its state differs from the snapshot: ${difference}`)
  const where = `a state machine that installed the snapshot taken after ${at} commands`
  for (let i = at; i < history.commands.length; i++) {
    history.same(i + 1, 'reply', original.apply(i), target.apply(i), where)
    if (history.queries.length > 0) history.same(i + 1, 'result', original.query(i), target.query(i), where)
  }
}
