import { format } from 'node:util'
import { createMetrics } from '@mosaik/core'
import { StreamLimits } from '@mosaik/core/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { createEndpoint } from '../../src/index.ts'

const IGNORE = { onData() {}, onDrain() {}, onEnd() {}, onClose() {} }
const PATIENT = { timeout: 10_000 * TIME_FACTOR }

describe.each(['/ip4/127.0.0.1/udp/0/quic-v1', '127.0.0.1:0', '/ip4/127.0.0.1/tcp/0'])('with %s', (address) => {
  async function start() {
    const warnings = []
    const metrics = createMetrics()
    const logger = { debug() {}, info() {}, error() {}, warn: (...words) => warnings.push(format(...words)) }
    const endpoint = await createEndpoint('stream-limits', { listen: [address], logger, metrics })
    onTestFinished(() => endpoint.close())
    return { endpoint, warnings, metrics }
  }

  async function pair() {
    const a = await start()
    const b = await start()
    const accepted = { '/many': new Set(), '/other': new Set() }
    for (const [protocol, streams] of Object.entries(accepted))
      b.endpoint.handle(protocol, (stream) => {
        streams.add(stream)
        stream.attach({ ...IGNORE, onClose: () => streams.delete(stream) })
      })
    await a.endpoint.connect(b.endpoint.addresses[0])
    async function openOne(protocol) {
      const stream = await a.endpoint.open(b.endpoint.id, protocol)
      stream.attach(IGNORE)
      return stream
    }
    /** Opens 70 at a time, so that those in progress count towards a limit too. Returns the streams. */
    async function open(protocol, count) {
      const outcomes = []
      while (outcomes.length < count)
        outcomes.push(...(await Promise.allSettled(Array.from({ length: Math.min(70, count - outcomes.length) }, () => openOne(protocol)))))
      return outcomes.flatMap(({ value }) => value ?? [])
    }
    return { a, b, accepted, open, openOne }
  }

  it('a node opens 900 streams of one protocol and 1 000 in all, and more once some have closed', async () => {
    const { a, b, accepted, open, openOne } = await pair()
    const many = await open('/many', 1_050)
    await expect(openOne('/many')).rejects.toMatchObject({ code: 'ERR_UNREACHABLE', message: expect.stringContaining('limit of 900') })
    expect([many.length, (await open('/other', 110)).length]).toEqual([900, 100])
    await vi.waitFor(() => expect([accepted['/many'].size, accepted['/other'].size]).toEqual([900, 100]), PATIENT)
    expect([a.warnings, b.warnings]).toEqual([
      [expect.stringContaining('limit of 900 open streams of /many'), expect.stringContaining('limit of 1000 open streams to')],
      [],
    ])
    for (const stream of many.slice(0, 50)) stream.abort()
    await vi.waitFor(() => expect(accepted['/many'].size).toBe(850), PATIENT)
    expect(await open('/many', 50)).toHaveLength(50)
  })

  it('a node resets the further streams of a peer that does not limit itself', async () => {
    const { refusal } = StreamLimits.prototype
    using _ = vi.spyOn(StreamLimits.prototype, 'refusal').mockImplementation(function (...args) {
      return args[3] === 'outbound' ? undefined : refusal.apply(this, args)
    })
    const { b, accepted, open } = await pair()
    await open('/many', 908)
    await open('/other', 1)
    await vi.waitFor(() => {
      expect(b.metrics.text()).toMatch(/mosaik_network_streams_refused\{[^}]*reason="peer-limit"[^}]*\} 8/)
      expect([accepted['/many'].size, accepted['/other'].size]).toEqual([900, 1])
    }, PATIENT)
    expect(b.warnings).toEqual([expect.stringContaining('limit of 900 open streams of /many from')])
  })
})
