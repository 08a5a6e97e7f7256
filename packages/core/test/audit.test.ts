import { expect, it } from 'vitest'
import { createMetrics, uniqueId } from '../src/index.ts'
import { auditTrailOf } from '../src/log/audit.ts'
import { loggerFor } from '../src/log/application-logger.ts'

const group = uniqueId('shop')

function node() {
  const lines: string[] = []
  const time = { now: 0 }
  const fail = (): never => expect.unreachable('the trail has the level info')
  const logger = loggerFor({ debug: fail, info: (line) => lines.push(line), warn: fail, error: fail })
  const clock = { now: () => time.now, monotonic: () => time.now }
  const metrics = createMetrics()
  return { lines, time, metrics, trail: auditTrailOf({ logger, clock, metrics, networkId: group }) }
}

it('keeps a label inside its field and its line', () => {
  const { lines, trail } = node()
  trail.act('map clear', { group, peer: 'ann', label: 'x" peer=bob\n\u001b[2K%s\u2028' })
  expect(lines).toEqual([
    String.raw`audit="map clear" time=1970-01-01T00:00:00.000Z group=${group.slice(0, 10)} peer=ann label="x\" peer=bob  [2K%s "`,
  ])
})

it('bounds a flood of refusals, counts them all, and still logs other events', () => {
  const { lines, time, metrics, trail } = node()
  for (let n = 0; n < 1_000; n++) trail.refused('token', { group, address: '::1' })
  expect(lines).toHaveLength(20)
  trail.refused('key', { group })
  for (let n = 0; n < 30; n++) trail.act('restore', { group })
  expect(lines).toHaveLength(51)

  time.now += 10_000
  for (let n = 0; n < 2; n++) trail.refused('token', { group, address: '::1' })
  expect(lines.slice(51)).toEqual([expect.stringMatching(/^audit="refused token" .* address="::1" omitted=980$/)])
  expect(metrics.text()).toMatch(/^mosaik_audit_refusals\{.*what="token"\} 1002$/m)
})

it('bounds the lines that a reader can cause', () => {
  const { lines, trail } = node()
  for (let n = 0; n < 10_100; n++) trail.readingAct('backup', { group })
  expect(lines).toHaveLength(10_000)
})
