import { startChild } from '../child.ts'
import type { Child, Launcher } from '../child.ts'
import { pause } from '../pause.ts'
import type { Measured } from '../roles/role.ts'

/** Rates and costs of one run of one flow. */
export interface Flow {
  /** Items per second, all receivers together. */
  readonly rate: number
  readonly p50: number
  readonly p99: number
  /**
   * CPU microseconds per delivered item: the sender's time divided by all deliveries, and a receiver's time divided by
   * its own.
   */
  readonly senderCpu: number
  readonly receiverCpu: number
  /** The JavaScript threads' part of those times. The rest belongs to the QUIC library and the garbage collector. */
  readonly senderThreadCpu: number
  readonly receiverThreadCpu: number
  /** Resident memory of the sender, bytes. */
  readonly senderRss: number
}

interface Ready {
  readonly address: string
}

export type Start = (role: string, options: Readonly<Record<string, unknown>>) => Child

/**
 * The warm-up lasts at least this long, and until every receiver has had `WARM_ITEMS` items. By then V8 has optimized
 * the code.
 */
const WARM_MS = 3_000
const WARM_ITEMS = 200_000
/** Timeout for all consumers to subscribe. */
const SUBSCRIBED_MS = 30_000

/** The processes of a running flow. */
export interface Ends {
  readonly sender: Child
  readonly receivers: readonly Child[]
}

/** Warms the flow up, and then measures it. */
async function measure(ends: Ends, ms: number, isPaced: boolean): Promise<Flow> {
  await warm(isPaced ? [] : ends.receivers)
  return await sample(ends, ms)
}

/** Measures all processes of a flow over the same `ms`. */
export async function sample({ sender, receivers }: Ends, ms: number): Promise<Flow> {
  const children = [sender, ...receivers]
  for (const child of children) child.tell({ type: 'measure', ms })
  const [sent, ...received] = await Promise.all(children.map((child) => child.next<Measured>('measured', 2 * ms + 30_000)))
  const items = received.reduce((sum, one) => sum + one.items, 0)
  const rate = received.reduce((sum, one) => sum + one.items / one.seconds, 0)
  const each = (seconds: number): number => (seconds / items) * 1e6
  return {
    rate,
    p50: received[0]?.p50 ?? NaN,
    p99: received[0]?.p99 ?? NaN,
    senderCpu: each(sent?.cpu ?? NaN),
    receiverCpu: each(received.reduce((sum, one) => sum + one.cpu, 0)),
    senderThreadCpu: each(sent?.threadCpu ?? NaN),
    receiverThreadCpu: each(received.reduce((sum, one) => sum + one.threadCpu, 0)),
    senderRss: sent?.rss ?? NaN,
  }
}

export async function warm(receivers: readonly Child[] = []): Promise<void> {
  for (const child of receivers) child.tell({ type: 'warm', items: WARM_ITEMS })
  await Promise.all([pause(WARM_MS), ...receivers.map((child) => child.next('warmed'))])
}

/** Runs `work`, and then stops all processes that it has started. `begin` launches each of them. */
export async function withChildren<T>(row: string, work: (start: Start) => Promise<T>, begin: Launcher = startChild): Promise<T> {
  const children: Child[] = []
  try {
    return await work((role, options) => {
      const child = begin(row, role, options)
      children.push(child)
      return child
    })
  } finally {
    await Promise.all(children.map((child) => child.stop()))
  }
}

export interface StreamFlow {
  readonly listen: string | readonly string[]
  readonly items: 'bytes' | 'objects'
  readonly consumers: number
  readonly perSecond?: number
}

/** Measures a Mosaik stream. `begin` can launch the nodes of another implementation instead. */
export function streamFlow(row: string, flow: StreamFlow, ms: number, begin?: Launcher): Promise<Flow> {
  return withChildren(row, async (start) => measure(await startStream(start, flow), ms, flow.perSecond !== undefined), begin)
}

export async function startStream(start: Start, { listen, items, consumers, perSecond }: StreamFlow): Promise<Ends> {
  const first = start('consumer', { listen, bootstrap: [], items, timed: perSecond !== undefined })
  const { address } = await first.next<Ready>('ready')
  const rest = Array.from({ length: consumers - 1 }, () => start('consumer', { listen, bootstrap: [address], items, timed: false }))
  const others = await Promise.all(rest.map((child) => child.next<Ready>('ready')))
  const bootstrap = [address, ...others.map((other) => other.address)]
  const sender = start('producer', { listen, bootstrap, items, consumers, perSecond })
  await sender.next('ready', SUBSCRIBED_MS)
  return { sender, receivers: [first, ...rest] }
}

export async function startSubject(start: Start, port: number, subscribers: number, perSecond?: number): Promise<Ends> {
  const receivers = Array.from({ length: subscribers }, () => start('nats-subscriber', { port, timed: perSecond !== undefined }))
  await Promise.all(receivers.map((child) => child.next('ready')))
  const sender = start('nats-publisher', { port, perSecond })
  await sender.next('ready')
  return { sender, receivers }
}
