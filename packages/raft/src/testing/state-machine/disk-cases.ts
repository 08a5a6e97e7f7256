import { writeFileSync } from 'node:fs'
import { differenceOf, haveSameBytes } from '../machine-state.ts'
import type { DiskRig } from './disk-harness.ts'
import type { StateMachineCase } from './harness.ts'

export interface DiskCase {
  readonly name: string
  readonly needs?: StateMachineCase['needs'] | 'digest' | 'backups'
  /** `at` is a random number of commands. */
  readonly run: (rig: DiskRig, at: number) => Promise<void> | void
}

/** Test cases for a `DiskStateMachine`. Equal states may have different items, so they compare replies, results and digests. */
export const diskCases: readonly DiskCase[] = [
  {
    name: 'a restart returns to the last checkpoint and its note',
    run: async (rig, at) => {
      rig.compareAndSave(rig.fresh(), await rig.restart(rig.fresh(at)), 'a state machine that restarted without a checkpoint')
      const twice = rig.advance(rig.saved(rig.history.below(at)), at).checkpoint()
      rig.compareAndSave(rig.saved(at), await rig.restart(rig.advance(twice)), 'a restarted state machine')
    },
  },
  {
    name: 'a view stays at its checkpoint, and its items replace the state of another state machine',
    run: async (rig, at) => {
      const sender = rig.advance(rig.saved(at), (at + rig.history.commands.length) >> 1)
      const [position, opening] = [sender.saved, sender.view()]
      rig.advance(sender).checkpoint()
      const commit = rig.advance(rig.saved(rig.history.below(at))).receive((await opening)(), position)
      const target = commit().checkpoint()
      rig.compare(rig.saved(at), target, 'a state machine that received the view')
      rig.compareAndSave(rig.saved(at), await rig.restart(target), 'a state machine that received the view and restarted')
    },
  },
  {
    name: "a view's items come in the order of their keys, from any key on",
    run: async (rig, at) => {
      const read = await rig.saved(at).view()
      const all = read()
      const keys = all.map(([key]) => key)
      if (keys.some((key, i) => i > 0 && Buffer.compare(keys[i - 1] as Uint8Array, key) >= 0))
        rig.history.fail(at, 'the keys do not ascend')
      const i = rig.history.below(all.length)
      const difference = differenceOf(read(keys[i]), all.slice(i))
      if (difference !== undefined) rig.history.fail(at, `from the key of item ${i}, ${difference}`)
    },
  },
  {
    name: 'a received state is invisible until its commit, and provisional until the next checkpoint',
    run: async (rig, at) => {
      const [sender, target] = [rig.saved(rig.history.commands.length), rig.saved(at)]
      const commit = target.receive((await sender.view())(), sender.saved)
      rig.compare(rig.saved(at), target, 'a state machine whose receiver has not committed')
      rig.compareAndSave(rig.saved(at), await rig.restart(commit()), 'a state machine that restarted after a commit')
    },
  },
  {
    name: 'a commit without items produces the initial state, also after an abandoned receiver',
    run: async (rig, at) => {
      const target = rig.advance(rig.saved(at))
      target.receive((await rig.saved(at).view())())
      rig.compareAndSave(rig.fresh(), target.receive([])(), 'the emptied state machine')
    },
  },
  {
    name: 'the digest changes with the state',
    needs: 'digest',
    run: (rig, at) => {
      const open = rig.saved(at)
      const [digest, results] = [open.summedDigest(), rig.results(open)]
      if (rig.results(rig.advance(open)) !== results && open.summedDigest() === digest)
        rig.history.fail(at, 'the later commands left it as it was')
    },
  },
  {
    name: 'a backup has the state and the note of its checkpoint',
    needs: 'backups',
    run: async (rig, at) => {
      const [sender, target, path] = [rig.saved(at), rig.fresh(), `${rig.directory()}/backup`]
      writeFileSync(path, Buffer.concat((await sender.view())().map(([, value]) => value)))
      const backup = target.machine.openBackup?.(path)
      if (backup?.note === undefined || !haveSameBytes(backup.note, sender.note as Uint8Array))
        return rig.history.fail(at, 'its note differs')
      target
        .commit(await backup.load(new AbortController().signal), sender.position)
        .rise()
        .checkpoint()
      rig.compareAndSave(sender.rise().checkpoint(), target, 'a restored state machine')
    },
  },
]
