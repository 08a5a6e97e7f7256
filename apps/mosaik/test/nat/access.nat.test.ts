import { execFile, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { describeInLab } from '../../../../packages/libp2p/test/nat/in-lab.ts'
import { makeLab, publicAddress } from '../../../../packages/libp2p/test/nat/lab.ts'
import { startProgram } from '../../../../packages/libp2p/test/nat/peers.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'

const PRICES = new URL('prices.ts', import.meta.url)
const [MOSAIK, BOOTSTRAP, ORDERBOOK] = ['mosaik', 'bootstrap', 'orderbook'].map((name) =>
  fileURLToPath(new URL(`../../../${name}/src/main.ts`, import.meta.url)),
)
const [HERE, THERE] = [publicAddress(1), publicAddress(2)]
const LONG = { timeout: 90_000 * TIME_FACTOR }
const isLoopback = (address) => address.startsWith('/ip4/127.0.0.1/')

const wordsOf = (lab, host, program, line) => [
  ...lab.on(host),
  process.execPath,
  '--conditions=@mosaik/source',
  program,
  ...line.split(' '),
  '-n',
  'shop',
]

/** Runs a program to its end. */
function run(lab, host, program, line) {
  const [command, ...args] = wordsOf(lab, host, program, line)
  return promisify(execFile)(command, args).catch((error) => error)
}

/** Starts a program, and returns its output up to the first line that matches `last`. */
async function start(lab, host, program, line, last) {
  const [command, ...args] = wordsOf(lab, host, program, line)
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  lab.ending.push(async () => void child.kill('SIGKILL'))
  const lines = []
  for await (const each of createInterface(child.stdout)) if (lines.push(each) && last.test(each)) break
  return lines
}

describeInLab('without a network secret', () => {
  test('a service and its live page stay on their machine, and the doctor says so', LONG, async () => {
    await using lab = await makeLab({ here: 'public', there: 'public' })
    const [service, open] = await Promise.all([
      startProgram(lab, 'here', PRICES, JSON.stringify({ zeroConfig: 'machine', bootstrap: 'localhost:4001' })),
      startProgram(lab, 'there', PRICES, JSON.stringify({ secret: false, listen: ['4002'] })),
    ])
    expect(service.lines.filter((line) => line.includes('only on loopback'))).toHaveLength(1)
    const [started] = await start(lab, 'here', MOSAIK, 'ui --port 0 --json', /"url"/)
    expect(new Set([...service.addresses, ...JSON.parse(started).addresses].map(isLoopback))).toEqual(new Set([true]))

    service.connect(`/ip4/${THERE}/tcp/4002/tls/p2p/${open.id}`)
    await service.until('its attempts', ({ lines }) => lines.some((line) => /^catalog (?:works|fails)/.test(line)))
    await service.until('the refusal of the DHT', ({ lines }) => lines.some((line) => /^DHT bootstrap node .*denied/is.test(line)))
    for (const way of ['dial', 'connect', 'catalog'])
      expect(service.lines).toContainEqual(expect.stringMatching(new RegExp(`^${way} fails: .*needs a network secret`, 's')))

    expect((await run(lab, 'here', MOSAIK, 'doctor')).stdout).toMatch(/secret +only on loopback, for lack of a network secret: prices/)
    const [, , outside] = await start(lab, 'there', MOSAIK, `doctor ${HERE}:4001 --zero-config off --json`, /"address"/)
    expect(JSON.parse(outside)).toMatchObject({ verdict: 'problem', help: expect.stringContaining('listens only on loopback') })
  })

  test('a command reads an open network on another machine, but opens no port to it, and its page has a token', LONG, async () => {
    await using lab = await makeLab({ here: 'public', there: 'public' })
    await startProgram(lab, 'there', PRICES, JSON.stringify({ secret: false, listen: ['4001'] }))
    expect((await run(lab, 'here', MOSAIK, `map prices get tea --peers ${THERE}:4001`)).stdout).toBe('7\n')
    const [started, listening] = await start(lab, 'here', MOSAIK, `ui --port 0 --json --peers ${THERE}:4001`, /"url"/)
    expect(new Set(JSON.parse(started).addresses.map(isLoopback))).toEqual(new Set([true]))
    expect(listening).toContain('#token=')
  })

  test('the programs refuse to go further, until "none" opens them', LONG, async () => {
    await using lab = await makeLab({ here: 'public', there: 'public' })
    for (const [program, line] of [
      [MOSAIK, `serve shop --peers ${THERE}:4001`],
      [MOSAIK, 'beacon --listen 4001'],
      [MOSAIK, 'ls --listen 4001'],
      [MOSAIK, `ls --announce /ip4/${HERE}/tcp/4001`],
      [BOOTSTRAP, '--listen 4001'],
      [ORDERBOOK, `observer --peers ${THERE}:4001`],
    ])
      expect(await run(lab, 'here', program, line), line).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('needs a network secret'),
      })
    const closed = (await start(lab, 'here', BOOTSTRAP, '--zero-config off', /^Running/)).join('\n')
    expect(closed).toContain('only on loopback, because there is no network secret')
    expect(closed).not.toContain(HERE)
    const open = (await start(lab, 'here', BOOTSTRAP, '--zero-config off --network-secret none', /^Running/)).join('\n')
    expect(open).toContain(`/ip4/${HERE}/`)
    expect(open).not.toContain('only on loopback')
  })
})
