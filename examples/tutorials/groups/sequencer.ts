import { MosaikError } from 'mosaik'
import type { Group, Producer } from 'mosaik'

type Result = { number: number; order: string }
type Command = { order: string } | { published: number }

const MAX_UNPUBLISHED = 100_000
/** The errors after which a member continues. `when.isLeader()` rejects if it does not. */
const PASSING = ['ERR_UNDELIVERED', 'ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_STORAGE', 'ERR_SUPERSEDED', 'ERR_FULL']

/** Numbers orders, and keeps each result until it is published. The reply to a refused order is 'full'. */
export function sequencer() {
  let state = { count: 0, outbox: [] as Result[] }
  return {
    name: 'sequencer',
    apply(command: Command): 'full' | void {
      if ('published' in command) state.outbox = state.outbox.filter(({ number }) => number > command.published)
      else if (state.outbox.length >= MAX_UNPUBLISHED) return 'full'
      else state.outbox.push({ number: ++state.count, order: command.order })
    },
    query: (limit: number) => state.outbox.slice(0, limit),
    snapshot: () => structuredClone(state),
    install: (saved: typeof state) => void (state = structuredClone(saved)),
  }
}

/** Runs on every member, and rejects with ERR_CLOSED when its node closes. */
export async function publish(group: Group<Command, number, Result[], 'full' | void>, producer: Producer<Result>) {
  let sent = 0 // the number of the last result that was sent
  let confirming: Promise<'confirmed'> | undefined
  async function confirm(published: number): Promise<'confirmed'> {
    await producer.flush() // waits for every consumer, so the loop keeps sending meanwhile
    await group.execute({ published })
    return 'confirmed'
  }
  for (;;) {
    await group.when.isLeader()
    try {
      const { result: outbox, index } = await group.query(MAX_UNPUBLISHED, { consistency: 'weak' })
      for (const result of outbox.filter(({ number }) => number > sent)) {
        await producer.send(result)
        sent = result.number
      }
      if (outbox.length > 0) confirming ??= confirm(sent)
      const changed = group.position.until((applied) => applied.index > index)
      if ((await Promise.race([confirming ?? changed, changed])) === 'confirmed') confirming = undefined
    } catch (error) {
      if (!PASSING.some((code) => MosaikError.is(error, code))) throw error
      sent = 0 // the next round sends the whole outbox again
      confirming = undefined
    }
  }
}
