import type { LeftStore, StoreContents, MemberInvariant, MemberRun } from '../world/members-sim.ts'
import type { LogMirror } from '../world/mirror.ts'

/** After a crash, a store holds everything that it had confirmed, plus a prefix of the writes that were pending. */
export const durableFirst: MemberInvariant = {
  name: 'confirmed-is-on-disk',
  rule: 'vote, term and entries are durable before they are acknowledged, and a durable store brings the same member back (docs/reference/partitions.md, members)',
  watch: (_sim, fail) => ({
    onOpened: (run, before) => {
      if (before === undefined || !run.store.durable || possible(before).some((holding) => isSame(holding, run))) return
      fail(
        `after a restart, ${run.name} found (${inWords(run.asked)}) in its store, but the store had confirmed (${inWords(before.durable)}), and ${before.pending.size} writes were pending`,
      )
    },
  }),
}

/**
 * Returns every state in which the store may legitimately be after a crash. The states differ in three ways:
 * - how many of the pending log writes have completed, in their order;
 * - which of the pending snapshot saves and prunes have completed, in any combination;
 * - whether those saves and prunes took effect before or after the log writes.
 */
function possible({ durable, pending }: LeftStore): StoreContents[] {
  const writes = [...pending].filter(({ isWrite }) => isWrite)
  const others = [...pending].filter(({ isWrite }) => !isWrite).slice(0, 4)
  const choices: StoreContents[] = []
  for (let count = 0; count <= writes.length; count++) {
    for (let set = 0; set < 1 << others.length; set++) {
      const chosen = others.filter((_, i) => (set & (1 << i)) !== 0)
      for (const changes of [
        [...writes.slice(0, count), ...chosen],
        [...chosen, ...writes.slice(0, count)],
      ]) {
        const holding: StoreContents = { log: durable.log.copy(), state: durable.state, snapshot: durable.snapshot }
        for (const { change } of changes) change(holding)
        choices.push(holding)
      }
    }
  }
  return choices
}

/**
 * Whether a store that a member has reopened after a restart holds the expected content. The first argument is the
 * expected content, and `asked` is the actual content.
 *
 * The log's first index is not compared. Members do not wait for pruning to finish, so the last pruning before the
 * restart may or may not have taken effect.
 */
function isSame({ log, state, snapshot }: StoreContents, { asked }: MemberRun): boolean {
  const { last } = asked.log
  const isSameEnd = log.last.index === last.index && (log.entries.length === 0 || asked.log.entries.length === 0 || log.last === last)
  return isSameEnd && state?.incarnation === asked.state?.incarnation && state?.term === asked.state?.term
    && state?.vote?.peerId === asked.state?.vote?.peerId && state?.commit === asked.state?.commit
    && snapshot?.index === asked.snapshot?.index // prettier-ignore
}

function inWords({ log, state, snapshot }: { readonly log: LogMirror } & Omit<StoreContents, 'log'>): string {
  const vote = state?.vote === undefined ? 'no vote' : `a vote for ${state.vote.peerId.slice(-4)}`
  return `entries up to index ${log.last.index}, term ${state?.term ?? 0}, ${vote}, commit ${state?.commit ?? 0}, snapshot ${snapshot?.index ?? 0}`
}
