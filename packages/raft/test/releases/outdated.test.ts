import { expect, it } from 'vitest'
import { isBeforePreviousRelease, PREVIOUS_RELEASE } from '../../src/logic/level.ts'
import { runsReleaseBefore } from '../../src/logic/peer.ts'
import { current, journal, previous, unpromising, withClients } from './mixed.ts'
import { play } from './upgrade.ts'

const heldBack = { ...current, createGroups: (discovery) => current.createGroups(discovery, { compatibleWith: '0.6' }) }

it('the previous release is 0.11, and versions are compared as numbers', () => {
  const older = ['0.6.0', '0.9.0', '0.10.0', '0.10.12']
  const others = ['0.11.0', '0.11.0-rc.1', '0.12.0', '0.100.0', '1.0.0', '', 'main']
  expect([PREVIOUS_RELEASE, [...older, ...others].filter(isBeforePreviousRelease)]).toEqual(['0.11', older])
})

it.each([
  ['0.7.0', 1, withClients],
  ['0.10.0', 1, unpromising],
  ['0.11.0', 0, previous],
  ['0.12.0', 0, heldBack],
  [undefined, 0, withClients],
])('a peer whose entry names the release %s causes %d warnings, also if it restarts', { tags: ['slow'] }, (mosaik, count, program) =>
  play('outdated', 'disk', journal, async (group) => {
    const places = [await group.add(current), await group.add(current)]
    const peer = await group.place()
    for (let run = 0; run < 2; run++) {
      Object.assign(peer.endpoint, { program: { mosaik } })
      await group.start(peer, program)
      await group.settled()
      await group.world.run(11_000)
      await group.stop(peer, run === 0 ? 'killed' : 'closed')
    }
    const warning = expect.stringContaining(
      `member ${peer.endpoint.id} runs Mosaik ${mosaik}, but this release works only with 0.11 or later`,
    )
    for (const { warnings } of places) expect(warnings.filter((text) => text.includes('runs Mosaik'))).toEqual(Array(count).fill(warning))
  }),
)

it.each([
  ['release 0.10', true, { version: 6, introduction: {} }],
  ['release 0.11', false, { version: 7, introduction: {} }],
  ['compatibleWith', false, { version: 6, introduction: { releaseLevel: 4 } }],
  ['a status, but no hello yet', false, { version: 6 }],
])('a peer with %s is known to run a release before level 4: %s', (_, expected, peer) => {
  expect(runsReleaseBefore(peer, 4)).toBe(expected)
})
