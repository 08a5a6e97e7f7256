import { setImmediate } from 'node:timers/promises'
import { peerIdOf, secretKey, silentLogger, uniqueId } from '@mosaik/core'
import { callUser, componentLogger } from '@mosaik/core/internal'
import { simWorld } from '@mosaik/core/testing'
import { attest, createCollateralStore } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { afterEach, describe, expect, it, vi } from 'vitest'

const MINUTE = 60_000
const DAY = 1_440 * MINUTE
const START = Date.parse('2030-01-02T00:00:00Z')
/** The end of the mock's collateral, 29 days after `START`. */
const END = '2030-01-31T00:00:00Z'
const me = { peerId: peerIdOf(secretKey('guest')), networkId: uniqueId('warnings') }
const board = { me, replaceTicket() {}, removeTicket() {} }

afterEach(() => void vi.restoreAllMocks())

function captureStderr(): string[] {
  const lines: string[] = []
  vi.spyOn(process.stderr, 'write').mockImplementation((line) => lines.push(String(line)) > 0)
  return lines
}

function recorder(lines: string[]) {
  return { debug() {}, info() {}, warn: (line) => void lines.push(line), error: (line) => void lines.push(line) }
}

describe.each(['tdx', 'snp'] as const)('a store for %s', (platform) => {
  async function setUp() {
    const tee = createMockTee({ platform, now: START })
    const evidence = await tee.provider.quote(new Uint8Array(64))
    const clock = { time: START, now: () => clock.time, after: () => expect.unreachable('the store has started a timer') }
    const working = { platform, fetch: async () => tee.collateral.find(evidence) }
    const broken = { platform, fetch: () => Promise.reject(new Error('the service has moved')) }
    await using first = await createCollateralStore({ sources: [working], clock })
    await first.fetch(evidence)
    /** Uses the store every 10 minutes for 150 minutes. */
    const use = async (store) => {
      for (let i = 0; i < 15; i++, clock.time += 10 * MINUTE) await setImmediate(store.find(evidence))
    }
    return { evidence, clock, working, broken, bundle: first.export(), use, lines: captureStderr() }
  }

  it('warns hourly while its refresh fails', async () => {
    const { clock, broken, bundle, use, lines } = await setUp()
    clock.time += 20 * DAY
    await using store = await createCollateralStore({ sources: [broken], bundle, clock })
    await use(store)
    expect(lines).toEqual(Array(3).fill(expect.stringMatching(`^mosaik:tee:warn cannot fetch .*copy expires at ${END}.*has moved`)))
  })

  it('warns hourly of a bundle in its last week, when it is opened or used', async () => {
    const { evidence, clock, bundle, use, lines } = await setUp()
    clock.time += 21 * DAY
    await using store = await createCollateralStore({ bundle, clock })
    await use(store)
    expect(lines).toEqual([])
    clock.time += DAY
    await use(store)
    expect(lines.splice(0)).toEqual(Array(3).fill(expect.stringMatching(`expires at ${END}.*replace the bundle`)))
    clock.time -= 120 * MINUTE
    await store.fetch(evidence)
    expect(lines.splice(0), 'after the clock was set back').toHaveLength(1)

    clock.time += 8 * DAY
    await using _opened = await createCollateralStore({ bundle, clock })
    expect(lines).toEqual([expect.stringContaining(`expired at ${END}`)])
  })

  it('warns of a failed source, and in the last week of one that has nothing newer', async () => {
    const { evidence, clock, working, broken, bundle, lines } = await setUp()
    clock.time += 23 * DAY
    await using store = await createCollateralStore({ sources: [broken, working], bundle, clock })
    expect(lines).toEqual([])
    await store.fetch(evidence)
    expect(lines).toEqual([expect.stringMatching(`has failed.*${END}.*has moved`), expect.stringMatching(`${END}.*check the sources`)])
  })

  it('warns only the logger that it is given', async () => {
    const { clock, bundle, lines } = await setUp()
    clock.time += 23 * DAY
    const given: string[] = []
    for (const logger of [recorder(given), silentLogger]) await createCollateralStore({ bundle, clock, logger })
    expect([lines.length, given.length]).toEqual([0, 1])
  })
})

it.each(['stderr', 'the node', 'the option'])('failed renewals are reported hourly to %s, with the expiry', async (target) => {
  await using world = simWorld({ seed: 1 })
  const { clock } = world
  const mock = createMockTee({ now: clock.now() }).provider
  const provider = {
    ...mock,
    quote: vi.fn<typeof mock.quote>(() => Promise.reject(new Error('the host sleeps'))).mockImplementationOnce(mock.quote),
  }
  const lines = { stderr: captureStderr(), 'the node': [], 'the option': [] }
  const endpoint = target === 'stderr' ? undefined : { logger: recorder(lines['the node']) }
  const logger = target === 'the option' ? recorder(lines['the option']) : undefined
  const end = new Date(clock.now() + DAY / 2).toISOString().slice(0, 19)
  await using _attestation = await attest({ ...board, endpoint }, { provider, clock, logger })
  await world.run('390m') // the first renewal is due after 240 minutes
  expect(provider.quote.mock.calls.length).toBeGreaterThan(100)
  const warning = expect.stringMatching(`cannot renew .* expires at ${end}.*the host sleeps`)
  expect(lines).toEqual({ stderr: [], 'the node': [], 'the option': [], [target]: Array(3).fill(warning) })
})

it('a ticket that lacks its collateral is reported hourly', async () => {
  await using world = simWorld({ seed: 1 })
  const { clock } = world
  const lines = captureStderr()
  await using collateral = await createCollateralStore({ clock })
  await using _attestation = await attest(board, { provider: createMockTee({ now: clock.now() }).provider, collateral, clock })
  await world.run('70m')
  expect(lines).toEqual(Array(2).fill(expect.stringMatching(/contains no collateral.*expires at/)))
})

it("the default logger does not take the errors of callbacks from the application's logger", async () => {
  const given: string[] = []
  componentLogger(recorder(given), 'mosaik:node')
  await using _store = await createCollateralStore()
  callUser('a listener', () => JSON.parse('{'))
  expect(given).toHaveLength(1)
})
