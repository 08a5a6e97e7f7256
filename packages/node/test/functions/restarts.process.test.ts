import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { createNetwork, MosaikError, type Network } from '../../src/index.ts'
import { Pay, Quote } from './definitions.ts'
import { type HandlerProcess, HandlerProcesses } from './processes.ts'

const CALLS_PER_MS = 2
const TRANSPORTS = Object.entries(sized<Record<string, string>>({ quic: LOOPBACK.quic }, LOOPBACK))

/** What became of one call. `error` is undefined if the call returned its own number. */
interface Fate {
  readonly call: number
  readonly isIdempotent: boolean
  readonly error: string | undefined
  /** How often the call has started, by the journals of the handlers. */
  readonly starts: number
}

/** Calls both functions in turn at a steady rate, however long the calls take. */
function startLoad({ functions }: Network): Disposable & { readonly calls: readonly Promise<Omit<Fate, 'starts'>>[] } {
  const [pay, quote] = [functions.caller(Pay), functions.caller(Quote)]
  const calls: Promise<Omit<Fate, 'starts'>>[] = []
  const makeCall = async (call: number): Promise<Omit<Fate, 'starts'>> => {
    const isIdempotent = call % 2 === 1
    const error = await (isIdempotent ? quote : pay).call(call).then(
      (result) => (result === call ? undefined : `returned ${result}`),
      (thrown: unknown) => (MosaikError.is(thrown) ? `${thrown.code}: ${thrown.message}` : String(thrown)),
    )
    return { call, isIdempotent, error }
  }
  let last = performance.now()
  const timer = setInterval(() => {
    // If this process was starved of CPU time, it makes up for at most 100 ms, so that it cannot fall ever further
    // behind.
    for (last = Math.max(last, performance.now() - 100); last < performance.now(); last += 1 / CALLS_PER_MS)
      calls.push(makeCall(calls.length))
  }, 2)
  return { calls, [Symbol.dispose]: () => clearInterval(timer) }
}

/** Replaces each of three handlers in turn under load, by sending it `signal`. Returns the fate of every call. */
async function replaceAll(listen: string, signal: NodeJS.Signals, ended: number | string): Promise<Fate[]> {
  const name = `restarts ${crypto.randomUUID()}`
  await using network = await createNetwork(name, { listen: [listen] })
  await using processes = new HandlerProcesses({ network: name, listen, bootstrap: network.local.addresses })
  const first = await Promise.all([processes.start(), processes.start(), processes.start()])
  const untilBusy = (handler: HandlerProcess): Promise<void> => {
    const before = handler.started().length
    return expect.poll(() => handler.started().length).toBeGreaterThan(before + 500)
  }
  using load = startLoad(network)
  for (const handler of first) {
    await untilBusy(handler)
    expect(await handler.stop(signal)).toEqual({ ended, stderr: '' })
    const [next] = await Promise.all([processes.start(), ...load.calls])
    await untilBusy(next as HandlerProcess)
  }
  load[Symbol.dispose]()
  const fates = await Promise.all(load.calls)
  const starts = processes.starts()
  return fates.map((fate) => ({ ...fate, starts: starts.get(fate.call) ?? 0 }))
}

describe.each(TRANSPORTS)('three handlers under 2 000 calls a second over %s', (_, listen) => {
  // In CI, the simulator's world `functions` closes handlers under load.
  it('are replaced one at a time with SIGTERM, and every call succeeds and runs once', { tags: ['campaign'] }, async () => {
    const fates = await replaceAll(listen, 'SIGTERM', 0)
    expect(fates.filter(({ error, starts }) => error !== undefined || starts !== 1)).toEqual([])
  })

  it('are killed one at a time, and idempotent calls succeed, and no other call runs twice', async () => {
    const fates = await replaceAll(listen, 'SIGKILL', 'SIGKILL')
    const [quotes, payments] = [fates.filter(({ isIdempotent }) => isIdempotent), fates.filter(({ isIdempotent }) => !isIdempotent)]
    expect(quotes.filter(({ error, starts }) => error !== undefined || starts < 1 || starts > 3)).toEqual([])
    expect(
      payments.filter(({ error, starts }) => (error === undefined ? starts !== 1 : starts > 1 || !error.startsWith('ERR_UNKNOWN'))),
    ).toEqual([])
    // The kills have hit running calls of both kinds.
    expect(quotes.some(({ starts }) => starts > 1)).toBe(true)
    expect(payments.some(({ error, starts }) => error !== undefined && starts === 1)).toBe(true)
  })
})
