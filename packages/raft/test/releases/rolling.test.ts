import { describe, it } from 'vitest'
import { current, journal, released } from './mixed.ts'
import { FIRST_RELEASE, roll } from './roll.ts'

describe.each(FIRST_RELEASE)('members of 0.1.0 are replaced by current ones: $what', ({ what, ...scene }) => {
  it.each([
    [1, 'closed'],
    [2, 'killed'],
  ] as const)('seed %i, programs are %s', (seed, how) => roll({ ...scene, how, seed: `${what} ${seed}` }))
})

it.each([
  { what: 'by current ones, in memory', storage: 'memory', to: current },
  { what: 'by current ones, on disk', storage: 'disk', to: current },
  { what: 'by those of c52e8b1, in memory', storage: 'memory', to: released },
  { what: 'by those of c52e8b1, which begin with an empty disk', storage: 'disk', to: released },
] as const)('current members are replaced $what', ({ what, ...scene }) =>
  // `what` is also the seed, so it keeps naming release 0.1.0 by its commit.
  roll({ ...scene, seed: what, join: journal, how: 'closed', from: current }),
)
