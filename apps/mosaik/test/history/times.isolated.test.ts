import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { localText, parseTime } from '../../src/data/history/logic/times.ts'

/** It is already January 9 in Berlin. */
const NOW = Date.parse('2027-01-08T23:30:00Z')

beforeAll(() => void vi.stubEnv('TZ', 'Europe/Berlin'))
afterAll(() => void vi.unstubAllEnvs())

it.each([
  ['2027-01-08T14:02:59Z', '2027-01-08T14:02:59Z'],
  ['2027-01-08t14:02:59.123456z', '2027-01-08T14:02:59.123Z'],
  ['2027-01-08 14:02 UTC', '2027-01-08T14:02Z'],
  ['2027-01-08 14:02:59 +0530', '2027-01-08T08:32:59Z'],
  ['2027-01-08 14:02:59-08', '2027-01-08T22:02:59Z'],
  ['2027-01-08 14:02 +14:00', '2027-01-08T00:02Z'],
  ['2027-01-08 14:02', '2027-01-08T13:02Z'],
  ['2026-07-08T14:02:59', '2026-07-08T12:02:59Z'],
  ['2027-01-08', '2027-01-07T23:00Z'],
  ['0:15', '2027-01-08T23:15Z'],
  ['14:02Z', '2027-01-08T14:02Z'],
  ['yesterday 14:02', '2027-01-08T13:02Z'],
  ['10m', '2027-01-08T23:20Z'],
  ['1.5h ago', '2027-01-08T22:00Z'],
])('reads %s', (text, utc) => {
  const ms = Date.parse(utc)
  expect([parseTime(text, NOW), parseTime(localText(ms), NOW)]).toEqual([{ ms }, { ms }])
})

it.each([
  ['2027-02-30 10:00', 'no such date'],
  ['14:02 +99:99', 'no such zone'],
  ['14:02 -15', 'no such zone'],
  ['14:02 +01:60', 'no such zone'],
  ['25:00', 'no such date'],
  ['2026-03-29 02:30', 'skipped'],
  ['2026-10-25 02:30', 'twice; write 2026-10-25T00:30:00.000Z or 2026-10-25T01:30:00.000Z'],
  ['10', 'write a local time'],
  ['01/08/2027 14:02', 'write a local time'],
  ['14:02 CET', 'write a local time'],
  ['99999999999d', 'no such date'],
])('refuses %s', (text, problem) => expect(parseTime(text, NOW)).toEqual({ problem: expect.stringContaining(problem) }))
