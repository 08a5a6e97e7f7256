import { MosaikError } from 'mosaik'
import type { Group, Producer } from 'mosaik'

type Result = { number: number; order: string }
type Command = { order: string } | { published: number }

/** Numbers orders, and keeps each result until it is published. */
export function sequencer() {
  let state = { count: 0, outbox: [] as Result[] }
  return {
    name: 'sequencer',
    apply(command: Command): void {
      if ('order' in command) state.outbox.push({ number: ++state.count, order: command.order })
      else state.outbox = state.outbox.filter(({ number }) => number > command.published)
    },
    query: (limit: number) => state.outbox.slice(0, limit),
    snapshot: () => structuredClone(state),
    install: (saved: typeof state) => void (state = structuredClone(saved)),
  }
}

/** Runs on every member, and rejects with ERR_CLOSED when its node closes. */
export async function publish(group: Group<Command, number, Result[], void>, producer: Producer<Result>) {
  for (;;) {
    await group.when.isLeader()
    const { result: outbox, index } = await group.query(1_000, { consistency: 'weak' })
    try {
      for (const result of outbox) await producer.send(result)
      await producer.flush()
      if (outbox.length > 0) await group.execute({ published: outbox.at(-1)!.number })
      await group.position.until((applied) => applied.index > index)
    } catch (error) {
      if (!['ERR_UNDELIVERED', 'ERR_OFFLINE', 'ERR_UNKNOWN'].some((code) => MosaikError.is(error, code))) throw error
    }
  }
}
