import { expect, test } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { Explorer } from './explore.ts'
import { sceneOf } from './scenes.ts'
import { storyOf } from './story.ts'

/** Scenes that a short run covers completely: every moment for one fault. */
const SHORT = [
  'one history, durable',
  'one history, mixed',
  'server and client',
  'both clients of a server are killed',
  'one of two servers leaves',
  'replicas: two directories start together',
  ...sized([], ['replicas: a voter returns with a command that a recovery lacks', 'replicas: an empty group meets a survivor']),
]

test.for(SHORT)(
  '%s: no order of messages and no fault breaks a rule',
  { tags: ['slow'], timeout: 20_000 * TIME_FACTOR },
  async (name, { annotate }) => {
    const scene = sceneOf(name)
    const { finding, complete, states } = new Explorer(scene, { faults: 1, states: 100_000, seed: '1' }).run()
    await annotate(`${states} states`)
    expect(finding && [finding.problem, ...storyOf(scene.members, finding.trace)]).toBeUndefined()
    expect(complete).toBe(1)
    expect(states).toBeGreaterThan(100)
  },
)
