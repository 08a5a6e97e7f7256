import type { ProgramCommand } from '@mosaik/cli'
import { BENCH } from './measure.ts'
import { createScreen } from '../terminal/screen.ts'
import { startCliNode } from '../connect.ts'

export const beacon: ProgramCommand = {
  name: 'beacon',
  description: 'Runs a bare node. Other nodes can join through it, and `mosaik bench stream` measures throughput to it.',
  defaults: { tags: ['beacon'] },
  async main(run) {
    const { options, output, signal } = run
    const screen = createScreen(output, options)
    const { local, id, streams } = await startCliNode(run, 'staying')
    screen.line(`network  ${id}`)
    screen.line(`peer     ${local.id}`)
    for (const address of local.addresses) screen.line(`address  ${address}`)
    screen.line('Running. Ctrl+C leaves the network.')
    await using sink = streams.consume(BENCH)
    for (;;) await sink.receive({ signal })
  },
}
