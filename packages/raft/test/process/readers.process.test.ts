import { expect, it } from 'vitest'
import { latencyBound, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { ProcessGroup } from './processes.ts'

/** Time for the fast preset's recovery timeout, an election and the start of a process. */
const BACK_MS = 15_000

it(
  'the only writer is killed and comes back with nothing, while two readers live: it has what they have, and goes on',
  async () => {
    // The writer must find the readers before it bootstraps alone. On a busy machine the default 300 ms is too short.
    await using group = new ProcessGroup({ consensus: { preset: 'fast', bootstrapDelay: '3s' } })
    const writer = await group.add({ inMemory: true })
    const readers = [await group.add({ inMemory: true, isObserver: true }), await group.add({ inMemory: true, isObserver: true })]
    for (const line of ['a', 'b']) expect(await writer.execute(line)).toBe('done')
    for (const reader of readers) expect((await reader.state()).lines).toEqual(['a', 'b'])
    await writer.kill()

    const again = await group.launch(0)
    const since = performance.now()
    expect(await again.execute('c')).toBe('done')
    latencyBound(performance.now() - since, BACK_MS)
    for (const member of [again, ...readers]) expect((await member.state()).lines).toEqual(['a', 'b', 'c'])
    expect((await again.state()).leader).toBe(again.id)
  },
  120_000 * TIME_FACTOR,
)
