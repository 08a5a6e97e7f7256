import type { RegistersState } from '../actors/register.ts'
import { diskOf } from '../world/lifecycle.ts'
import type { MemberRun, MembersSim } from '../world/members-sim.ts'

/** Returns the ids of the changes in the states that the members of a run's group have set aside on their disks. */
export function changesSetAside(sim: MembersSim, { oracle, plan }: MemberRun): Set<number> {
  const states = sim.machines.flatMap((machine) => {
    if (!machine.plan.durable || machine.isCorrupt) return []
    const disk = sim.world.disk(diskOf(machine, plan.index))
    return disk.paths().flatMap((path) => (/\/aside\/[^/]+\.items$/.test(path) ? stateIn(Buffer.from(disk.read(path))) : []))
  })
  const ids = new Set<number>()
  for (const lineage of oracle.lineages.values()) {
    for (const { index, offset, chain } of states) {
      // The chain is a hash of all applied changes, so an equal one proves that the state has them.
      if (lineage.committed.get(index)?.applied[offset]?.chain !== chain) continue
      for (const applied of oracle.changesOf(lineage.id, index))
        if (applied.entry.index < index || applied.offset <= offset) ids.add(applied.change.id)
    }
  }
  return ids
}

/** Reads the items of a `DiskRegisterMachine`. Each is the lengths of its key and value, and then both. */
function stateIn(file: Buffer): RegistersState {
  let text = ''
  for (let at = 0; at < file.length;) {
    const valueAt = at + 8 + file.readUInt32BE(at)
    at = valueAt + file.readUInt32BE(at + 4)
    text += file.toString('utf8', valueAt, at).split(' ')[1]
  }
  return (JSON.parse(text) as { state: RegistersState }).state
}
