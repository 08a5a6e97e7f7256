import type { Fault } from './mutation.ts'

/** Deliberate bugs that the `releases` simulation must catch. */
export const RELEASES_FAULTS: readonly Fault[] = [
  {
    name: 'unopened-collection-blocks-readiness',
    file: 'raft/src/driver/member.ts',
    find: 'return this.readiness.awaitsOutsiders &&',
    replacement: 'return false &&',
    invariant: 'rollouts-finish',
    seed: 1,
  },
  {
    name: 'absent-disk-loses-its-seat',
    file: 'raft/src/logic/membership/seats.ts',
    find: 'if (!voter.durable || disks <',
    replacement: 'if (true || disks <',
    invariant: 'majority-writes',
    seed: 9,
  },
  {
    name: 'disks-never-hand-over-to-memory',
    file: 'raft/src/logic/membership/successors.ts',
    find: 'const areReplicas = quorum > 1',
    replacement: 'const areReplicas = false',
    invariant: 'majority-writes',
    seed: 35,
  },
  {
    name: 'failed-store-stays-closed',
    file: 'raft/src/driver/member.ts',
    find: '.then(() => this.#start())',
    replacement: '.then(() => {})',
    invariant: 'rollouts-finish',
    seed: 3,
  },
  {
    name: 'majority-may-recover',
    file: 'raft/src/logic/membership/reachability.ts',
    find: 'recovery.isForced ? options.quorum :',
    replacement: 'true ? options.quorum :',
    invariant: 'one-lineage',
    seed: 77,
  },
  {
    name: 'existing-is-ignored',
    file: 'raft/src/driver/incarnation.ts',
    find: 'existing: settings.existing,',
    replacement: 'existing: false,',
    invariant: 'writes-stay',
    seed: 296,
  },
]
