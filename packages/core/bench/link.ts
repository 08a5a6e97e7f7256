/**
 * Measures the overhead of a link over a bare byte stream, in messages per second, in memory or over QUIC between two
 * processes.
 *
 * *bare* is a hand-written baseline: messages with a 4-byte length prefix are copied into 64 KiB buffers, with one
 * `send` per buffer and a wait for each drain; the reader parses them and passes each to a function. *link* sends and
 * receives the same messages one by one. The variants alternate within one run; the result to look at is their ratio.
 *
 *     node --conditions=@mosaik/source packages/core/bench/link.ts [memory|quic] [rounds]
 */
import { systemClock } from '@mosaik/core/system'
import { streamPair } from '@mosaik/core/testing'
import { overQuic } from './link-quic.ts'
import { compare, drainOf, messageCount, sendBare, sendByLink, takeAll } from './link-work.ts'

/** Messages per second of processor time: both ends run in this process, and other work on the machine does not count. */
async function inMemory(style: 'bare' | 'link', size: number): Promise<number> {
  const { dialer, acceptor } = streamPair({ clock: systemClock })
  const count = messageCount(size)
  const before = process.cpuUsage()
  const done = takeAll(acceptor, style, count)
  if (style === 'bare') await sendBare(dialer, size, count, drainOf(dialer))
  else await sendByLink(dialer, size, count)
  await done
  const { user, system } = process.cpuUsage(before)
  return (count / (user + system)) * 1e6
}

const [, , where = 'memory', rounds = '5'] = process.argv
if (where === 'quic') await overQuic(Number(rounds))
else await compare('in memory, one process', Number(rounds), inMemory)
