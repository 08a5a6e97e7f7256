/**
 * Explores scenes from the command line. `--states` limits each scene; the scenes share `--seconds`.
 * `node --conditions=@mosaik/source packages/raft/test/explorer/main.ts [--scene TEXT] [--faults 2] [--states 100000] [--seconds T] [--seed 1] [--verbose] [--full]`
 */
import { parseArgs } from 'node:util'
import { Explorer } from './explore.ts'
import { SCENES } from './scenes.ts'
import { storyOf } from './story.ts'

const { values } = parseArgs({
  options: {
    scene: { type: 'string', default: '' },
    faults: { type: 'string', default: '2' },
    states: { type: 'string', default: '100000' },
    seconds: { type: 'string', default: 'Infinity' },
    seed: { type: 'string', default: '1' },
    verbose: { type: 'boolean', default: false },
    full: { type: 'boolean', default: false },
  },
})

const scenes = SCENES.filter(({ name }) => name.includes(values.scene))
const end = performance.now() + Number(values.seconds) * 1_000
let total = 0
for (const [i, scene] of scenes.entries()) {
  const began = performance.now()
  const until = began + (end - began) / (scenes.length - i)
  const limits = {
    faults: Number(values.faults),
    states: Number(values.states),
    seed: values.seed,
    isLate: () => performance.now() >= until,
  }
  const { states, lines, locals, complete, finding, steps, replayed } = new Explorer(scene, limits).run()
  const seconds = ((performance.now() - began) / 1_000).toFixed(1)
  console.log(
    `${scene.name}: ${states} states on ${lines} lines, ${locals} of members (${steps} steps, ${replayed} again); complete to ${complete} faults; ${seconds} s`,
  )
  total += states
  if (finding === undefined) continue
  process.exitCode = 1
  console.log(`  ${finding.problem}`)
  const flags = `--scene "${scene.name}" --faults ${values.faults} --states ${states + 1} --seed ${values.seed} --verbose`
  console.log(`  replay: node --conditions=@mosaik/source packages/raft/test/explorer/main.ts ${flags}`)
  if (values.verbose || values.full) console.log(storyOf(scene.members, finding.trace, values.full).join('\n'))
}
console.log(`explored ${total} states in ${scenes.length} scenes`)
