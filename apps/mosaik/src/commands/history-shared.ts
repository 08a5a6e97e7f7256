/** The times and the progress of `mosaik history`. */
import type { Run } from '@mosaik/cli'
import { systemClock } from '@mosaik/core/system'
import { localText, parseTime, utcText } from '../data/history/logic/times.ts'
import { invalidOption } from '../errors.ts'
import { createScreen, progressLine } from '../terminal/screen.ts'
import { quoted } from '../terminal/text.ts'

/** Time between two lines of progress when stderr is not a terminal, ms. */
const NOTE_MS = 5_000

export function timeOf(flag: string, text: string): number {
  const time = parseTime(text, systemClock.now())
  if ('problem' in time) throw invalidOption(`${flag} is ${quoted(text)}; ${time.problem}`)
  return time.ms
}

/** A time in the future causes only a warning, because the archiver's clock may be ahead of this host's. */
export function warnIfFuture({ logger }: Run, flag: string, time: number): void {
  if (time <= systemClock.now()) return
  const advice = 'a time without a zone is local, and one without a date is of today, unless you write "yesterday 14:02"'
  logger.warn('%s is %s, which is in the future; %s', flag, bothZones(time), advice)
}

export function bothZones(ms: number): string {
  return `${utcText(ms)} (local time ${localText(ms)})`
}

/** Progress on stderr. A terminal has one line that changes, and a log gets a line every few seconds. */
export interface Status extends Disposable {
  show(text: string): void
  /** Must be called before other output. */
  clear(): void
  note(text: string): void
}

export function createStatus({ options, output }: Run): Status {
  const line = progressLine(process.stderr, !output.isJson && !options.quiet)
  const screen = createScreen(output, options)
  const clear = (): void => line[Symbol.dispose]()
  let notedAt = systemClock.monotonic()
  return {
    show: (text) => {
      if (process.stderr.isTTY) return line.show(text)
      if (systemClock.monotonic() - notedAt < NOTE_MS) return
      notedAt = systemClock.monotonic()
      screen.note(text)
    },
    clear,
    note: (text) => {
      clear()
      screen.note(text)
    },
    [Symbol.dispose]: clear,
  }
}
