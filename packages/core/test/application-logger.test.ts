import { Console } from 'node:console'
import { Writable } from 'node:stream'
import { format } from 'node:util'
import { pino } from 'pino'
import { expect, test } from 'vitest'
import winston from 'winston'
import { loggerFor } from '../src/internal/index.ts'
import { systemLogger } from '../src/system/index.ts'

const error = new Error('mailbox is full', { cause: 'quota' })

/** Logs a plain warning, an error, and an error with a user's text that looks like placeholders and a second line. */
async function written(create) {
  const lines = []
  const stream = new Writable({ write: (chunk, _, done) => done(void lines.push(String(chunk))) })
  const logger = loggerFor(create(stream))
  logger.warn('%s', '100%% of %s')
  logger.error('job %j failed in attempt %d: %o', 'a', 2, error)
  logger.warn('job %s failed: %o', '5%c%d\nINFO', error)
  await expect.poll(() => lines.length).toBe(3)
  return lines
}

const MESSAGES = [
  '100%% of %s',
  'job "a" failed in attempt 2: mailbox is full; caused by: quota',
  'job 5%c%d; INFO failed: mailbox is full; caused by: quota',
]
const STACK = 'application-logger.test.ts'

test.for([pino, (stream) => pino(stream).child({ part: 'mosaik' })])('pino gets the message, and the error as err', async (create) => {
  const lines = (await written(create)).map((line) => JSON.parse(line))
  expect(lines.map(({ msg }) => msg)).toEqual(MESSAGES)
  expect(lines.map(({ level, err }) => [level, err?.stack.includes(STACK)])).toEqual([
    [40, undefined],
    [50, true],
    [40, true],
  ])
})

test.for([[], [winston.format.splat()]])('winston gets the message and the stack', async (formats) => {
  const lines = await written((stream) =>
    winston.createLogger({
      format: winston.format.combine(...formats, winston.format.json()),
      transports: [new winston.transports.Stream({ stream })],
    }),
  )
  expect(lines.map((line) => JSON.parse(line).message.split('\n')[0])).toEqual(MESSAGES)
  expect(lines.map((line) => line.includes(STACK))).toEqual([false, true, true])
})

test('a logger that formats its arguments, as one for 0.6 does, prints the message and the stack', async () => {
  const formatting = (stream) => {
    const write = (...args) => stream.write(format(...args))
    return { debug: write, info: write, warn: write, error: write }
  }
  for (const lines of [await written(formatting), await written((stream) => new Console(stream))]) {
    expect(lines.map((line, i) => line.slice(0, MESSAGES[i].length))).toEqual(MESSAGES)
    expect(lines.map((line) => line.includes(STACK))).toEqual([false, true, true])
  }
})

test("a logger with log in place of info, as Nest's, gets the message and the error", () => {
  class Recorder {
    calls = []
    log(...args) {
      this.calls.push(['log', ...args])
    }
    warn(...args) {
      this.calls.push(['warn', ...args])
    }
    debug() {}
    error() {}
    forComponent() {
      return this
    }
  }
  const recorder = new Recorder()
  const logger = loggerFor(recorder)
  logger.info('%d peers', 3)
  logger.forComponent('mosaik:jobs').warn('failed: %o', error)
  expect(recorder.calls).toEqual([
    ['log', '3 peers'],
    ['warn', 'failed: mailbox is full; caused by: quota', error],
  ])
})

test("Mosaik's own loggers are not wrapped, and an object that is no logger is refused", () => {
  const wrapped = loggerFor(console)
  for (const own of [systemLogger, wrapped]) expect(loggerFor(own)).toBe(own)
  expect(() => loggerFor({ warn() {} })).toThrow('logger lacks debug(), info(), error()')
  expect(() => loggerFor(null)).toThrow('logger is null')
})
