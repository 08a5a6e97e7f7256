import { createMetrics, noMetrics, silentLogger } from '@mosaik/core'
import type { Logger, Metrics } from '@mosaik/core'
import { systemLogger } from '@mosaik/core/system'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { loggerOf, metricsOf } from '../src/guard.ts'

const warn = vi.spyOn(process, 'emitWarning')
beforeEach(() => void warn.mockReset().mockImplementation(() => {}))
afterEach(() => void warn.mockReset())

const fail = (): never => {
  throw new Error('a fault of the user')
}

test('an exception from a logger becomes one process warning', () => {
  const heard: unknown[] = []
  const given: Logger = {
    ...silentLogger,
    error: fail,
    info: (...line) => void heard.push(line),
    forComponent: () => ({ ...given, warn: fail }),
  }
  const logger = loggerOf(given)
  logger.error('lost')
  logger.info('%s', 'heard')
  logger.forComponent?.('part').warn('lost')
  expect(heard).toEqual([['heard']])
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/^the logger threw.*a fault of the user/s)]])
  expect(
    loggerOf({ ...given, forComponent: fail })
      .forComponent?.('part')
      .info('heard'),
  ).toBeUndefined()
  expect(heard).toHaveLength(2)
})

test('an exception from a metrics registry becomes one process warning', () => {
  const added: number[] = []
  const given: Metrics = {
    counter: (name) => ({ add: (n = 1) => (name === 'bad' ? fail() : void added.push(n)) }),
    gauge: fail,
    histogram: () => ({ observe: fail }),
    text: () => 'text',
  }
  const metrics = metricsOf(given)
  metrics.counter('bad').add()
  metrics.counter('good').add(2)
  metrics.gauge('x').set(1)
  metrics.gauge('x').add(1)
  metrics.histogram('x').observe(1)
  expect([added, metrics.text(), metrics.beforeText]).toEqual([[2], 'text', undefined])
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/^the metrics threw.*a fault of the user/s)]])
})

test('those of ours are taken as they are', () => {
  const metrics = createMetrics()
  expect(metricsOf(metrics)).toBe(metrics)
  expect(metricsOf(undefined)).toBe(noMetrics)
  expect([loggerOf(undefined), loggerOf(silentLogger)]).toEqual([systemLogger, silentLogger])
})
