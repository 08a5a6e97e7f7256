import { pino } from 'pino'
import { expect, it } from 'vitest'
import winston from 'winston'
import { silentLogger } from '../src/index.ts'

it('pino and winston have every method that a logger needs', () => {
  const needed = Object.keys(silentLogger).filter((name) => name !== 'forComponent')
  for (const logger of [pino({ enabled: false }), winston.createLogger({ silent: true })])
    expect(needed.filter((name) => typeof logger[name] !== 'function')).toEqual([])
})
