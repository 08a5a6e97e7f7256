import type { Http } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import type { SimWorld } from '@mosaik/core/testing'
import { amdKds, intelPcs } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { describe, expect, it } from 'vitest'

type Refusal = readonly [status: number, retryAfter?: string]

describe.each([
  { platform: 'snp', create: amdKds, limited: '/crl' },
  { platform: 'tdx', create: intelPcs, limited: '/qe/identity' },
] as const)('the source for $platform', async ({ platform, create, limited }) => {
  const evidence = await createMockTee({ platform }).provider.quote(new Uint8Array(64))

  /**
   * Creates a service whose response to the nth request for one document is decided by `refuse`. `times` records those
   * requests, in seconds.
   */
  function setUp({ clock }: SimWorld, refuse: (n: number) => Refusal | undefined) {
    const start = clock.now()
    const times: number[] = []
    const http: Http = {
      get: async (url) => {
        const refusal = url.endsWith(limited) ? refuse(times.push((clock.now() - start) / 1000)) : undefined
        const [status, retryAfter] = refusal ?? [200]
        return { status, body: Uint8Array.of(0x30, 1), header: (name) => (/^retry-after$/i.test(name) ? retryAfter : 'chain') }
      },
    }
    return { times, source: create({ url: 'http://vendor.invalid', http, clock }) }
  }

  it.each<[string, Refusal, number[]]>([
    ['as Retry-After says', [429, '10'], [0, 10, 20]],
    ['for a service that is unavailable for a time', [503, '5'], [0, 5, 10]],
    ['with backoff without Retry-After', [429], [0, 1, 3]],
    ['with backoff for an invalid Retry-After', [429, '-1'], [0, 1, 3]],
  ])('waits %s', async (_, refusal, expected) => {
    await using world = simWorld({ seed: 1 })
    const { source, times } = setUp(world, (n) => (n <= 2 ? refusal : undefined))
    await world.run(source.fetch(evidence))
    expect(times).toEqual(expected)
  })

  it('waits until the date in Retry-After', async () => {
    await using world = simWorld({ seed: 1 })
    const date = new Date(world.clock.now() + 7000).toUTCString()
    const { source, times } = setUp(world, (n) => (n === 1 ? [429, date] : undefined))
    await world.run(source.fetch(evidence))
    expect(times.map(Math.ceil)).toEqual([0, 7])
  })

  it.each<[Refusal, number[]]>([
    [
      [429, '0'],
      [0, 1, 3, 7, 15],
    ],
    [
      [429, '20'],
      [0, 20],
    ],
    [[503], [0]],
  ])('gives up on a service that always returns %j', async (refusal, expected) => {
    await using world = simWorld({ seed: 1 })
    const { source, times } = setUp(world, () => refusal)
    await expect(world.run(source.fetch(evidence))).rejects.toThrow(`returned status ${refusal[0]}`)
    expect(times).toEqual(expected)
  })

  it('fails at once for a long Retry-After, and stays away for an hour at most', async () => {
    await using world = simWorld({ seed: 1 })
    const { source, times } = setUp(world, (n) => (n === 1 ? [429, '86400'] : undefined))
    await expect(source.fetch(evidence)).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' })
    await world.run('59m')
    await expect(source.fetch(evidence)).rejects.toThrow('try again in 60 s')
    await world.run('1m')
    await source.fetch(evidence)
    expect(times).toEqual([0, 3600])
  })

  it('shares a document between concurrent fetches, and reuses a recent one instead of waiting', async () => {
    await using world = simWorld({ seed: 1 })
    const { source, times } = setUp(world, (n) => (n === 1 ? undefined : [429, '10']))
    const [first] = await Promise.all([source.fetch(evidence), source.fetch(evidence), source.fetch(evidence)])
    expect([await world.run(source.fetch(evidence)), times]).toEqual([first, [0, 0]])
  })

  it('continues to wait for the other callers when one aborts, and stops when all have', async () => {
    await using world = simWorld({ seed: 1 })
    const { source, times } = setUp(world, () => [429, '5'])
    const controllers = [new AbortController(), new AbortController()]
    const results = Promise.allSettled(controllers.map(({ signal }) => source.fetch(evidence, { signal })))
    for (const controller of controllers) {
      await world.run('4s')
      controller.abort('enough')
    }
    await world.run('1m')
    expect([await results, times]).toMatchObject([
      [{ reason: 'enough' }, { reason: 'enough' }],
      [0, 5],
    ])
  })
})
