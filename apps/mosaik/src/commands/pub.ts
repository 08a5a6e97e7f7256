import { Argument, Option, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { encodingFlag } from '@mosaik/cli/internal'
import { type Clock, MosaikError, type PeerId, sleep } from '@mosaik/core'
import type { Producer, StreamId } from '@mosaik/node'
import { connectToNetwork } from '../connect.ts'
import { type InputFlags, inputValues } from '../data/files/input.ts'
import { streamOf } from '../data/streams.ts'
import { valueOf } from '../data/values.ts'
import type { Overview } from '../monitor/index.ts'
import { reportOutages } from '../terminal/outages.ts'
import { createScreen } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { formatCount, plural } from '../terminal/units.ts'

interface PubFlags extends InputFlags {
  readonly name: string
  readonly items: readonly string[]
  readonly count: number
  readonly rate?: number
  readonly wait?: boolean
  readonly streamVersion?: number
}

export const pub: ProgramCommand<PubFlags> = {
  name: 'pub',
  description: 'Sends items to a stream, from the arguments or one per line of standard input. Waits for the consumers first.',
  json: 'values',
  operands: [
    new Argument('<name>', 'name of the stream, as `mosaik ls streams` shows it'),
    new Argument('[items...]', 'items, as JSON or plain text'),
  ],
  flags: [
    new Option('--count <number>', 'number of times to send the items').argParser(wholeNumber(1)).default(1),
    new Option('--rate <number>', 'maximum items per second').argParser(wholeNumber(1)),
    new Option('--wait', 'wait if no node has this stream yet'),
    new Option('--stream-version <number>', "version of the stream's definition, if there are several").argParser(wholeNumber(0)),
    encodingFlag('the standard input'),
  ],
  async main(run) {
    const { options, signal, output } = run
    const items = options.items.map((item) => valueOf(item))
    using client = await connectToNetwork(run, 'acting')
    const { network } = client
    const overview = await client.monitor.refresh({ signal })
    const stream = streamOf(options.name, overview, options.streamVersion, options.wait === true)
    await using ends = new AsyncDisposableStack()
    const producer = ends.adopt(network.streams.produce(stream, { lagging: 'wait' }), (opened) => opened.close({ signal }))
    const { clock } = network.discovery.endpoint
    const absent = await awaitSubscribers(producer, stream.id, overview, { clock, signal })
    if (absent.length > 0)
      run.logger.warn('consumers on %s have not subscribed to this node, and may miss items', sanitize(absent.join(', ')))
    using _outages = reportOutages(clock, run.logger, {
      isUp: () => producer.consumers.length > 0,
      down: `no node receives ${sanitize(options.name)} from this node`,
      up: `a node receives ${sanitize(options.name)} now`,
    })
    const begun = clock.monotonic()
    let [sent, sentAtLastLook, isSending] = [0, 0, false]
    using _stalls = reportOutages(clock, run.logger, {
      isUp: () => {
        const isStalled = isSending && sent === sentAtLastLook && producer.consumers.length > 0
        sentAtLastLook = sent
        return !isStalled
      },
      down: `a consumer of ${sanitize(options.name)} takes no more items`,
      up: `all consumers of ${sanitize(options.name)} take items again`,
    })
    if (items.length === 0 && process.stdin.isTTY) createScreen(output, options).note('type one item per line; Ctrl+D ends the input')
    for await (const item of items.length > 0 ? repeated(items, options.count) : inputValues(run)) {
      const dueIn = options.rate === undefined ? 0 : begun + (sent * 1_000) / options.rate - clock.monotonic()
      if (dueIn > 0) await sleep(clock, dueIn, { signal })
      isSending = true
      await producer.send(item, { signal })
      isSending = false
      sent++
    }
    const consumers = producer.consumers.length
    await producer.close({ signal })
    const { dropped } = producer.stats
    if (dropped > 0)
      throw new MosaikError(
        'ERR_UNDELIVERED',
        `sent ${plural(sent, 'item')}, but ${plural(dropped, 'delivery', 'deliveries')} to consumers failed or went unconfirmed; check that the consumers of ${sanitize(options.name)} run and read`,
      )
    const seconds = (clock.monotonic() - begun) / 1_000
    output.value({ sent, consumers, seconds })
    createScreen(output, options).line(
      `sent ${plural(sent, 'item')} to ${plural(consumers, 'consumer')}, ${formatCount(sent / Math.max(0.001, seconds))} per second`,
    )
  },
}

function* repeated(items: readonly unknown[], times: number): Generator<unknown> {
  for (let i = 0; i < times; i++) yield* items
}

/**
 * Maximum time to wait for a known consumer to subscribe, ms. A consumer is known if a node's status report lists it.
 * The wait needs a limit because consumers choose their producers, and may never choose this one.
 */
const KNOWN_MS = 5_000
/**
 * Maximum time to wait for subscriptions that may or may not come, ms.
 *
 * Before publishing, the command waits for the stream's consumers to subscribe. The nodes' status reports list the
 * consumers, but do not tell exactly how many subscriptions to expect:
 * - There may be more, because `mosaik sub` does not list its consumer in a status report.
 * - There may be fewer, because consumers on the same node share one subscription if their `where` filters are equal.
 */
const UNKNOWN_MS = 1_000
const POLL_MS = 10

/**
 * Waits until the stream's existing consumers have subscribed to a new producer. Returns the names of the consuming
 * nodes that did not subscribe in time.
 */
async function awaitSubscribers(
  producer: Pick<Producer<unknown>, 'consumers'>,
  stream: StreamId,
  { nodes, streams }: Overview,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<readonly string[]> {
  const begun = clock.monotonic()
  const shown = new Set(streams.find(({ id }) => id === stream)?.consumers.map(({ peerId }) => peerId))
  const reachable = nodes.filter(({ status }) => status !== 'unreachable')
  const subscriptions = (peer: PeerId): number =>
    producer.consumers.filter((each) => each.peerId === peer && each.state === 'connected').length
  for (;;) {
    const absent = reachable.filter(({ peerId }) => shown.has(peerId) && subscriptions(peerId) === 0)
    const mayBeMore = reachable.some(({ peerId, report }) => {
      const consumers = report?.streams.filter(({ id, role }) => id === stream && role === 'consumer').length
      return subscriptions(peerId) < (consumers ?? 1)
    })
    const limit = absent.length > 0 ? KNOWN_MS : mayBeMore ? UNKNOWN_MS : 0
    if (clock.monotonic() - begun >= limit) return absent.map(({ name }) => name)
    await sleep(clock, POLL_MS, { signal })
  }
}
