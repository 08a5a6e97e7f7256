/** Writes and reads the logs of a history, and deletes the files that `--keep` no longer needs. */
import type { DiskFile } from '@mosaik/core'
import { firstKeptLog, unneededFiles } from '../logic/retention.ts'
import { baseOfFile, epochIn, logAt, logsAmong, OPEN, stampOf } from '../wire/names.ts'
import { type DecodedLog, decodeLog, FIRST_LINE, type Round, RoundEncoder } from '../wire/rounds.ts'
import { openIn, pathIn, type Place, readWhole, writing } from './files.ts'

/** A log gets its final name after this time or at this size, whichever comes first. */
const SEAL = { ms: 60_000, bytes: 64 * 2 ** 20 }

export interface StampedRound extends Round {
  readonly stamp: string
}

/** `isOpen` says that the archiver has not finished the log, so that its end may be torn. */
export async function readLogFile(place: Place, log: string): Promise<DecodedLog & { readonly isOpen: boolean }> {
  // A running archiver may rename the file between the first two attempts.
  for (const file of [log, log + OPEN, log]) {
    const contents = await readWhole(place, file)
    if (contents !== undefined) return { ...decodeLog(contents, pathIn(place, file)), isOpen: file !== log }
  }
  return { rounds: [], goodBytes: 0, isCutShort: true, isOpen: false }
}

interface OpenLog {
  readonly name: string
  readonly file: DiskFile
  readonly encoder: RoundEncoder
  readonly sealAt: number
  bytes: number
}

/** Its methods reject with `ERR_STORAGE`. */
export class LogWriter {
  readonly #place: Place
  #open: OpenLog | undefined
  /** The logs that it has found or written, and has not deleted. */
  #logs = new Set<string>()
  #epoch = 0
  /** The end of the last round. */
  #time = -Infinity

  constructor(place: Place) {
    this.#place = place
  }

  /** Clears up after an archiver that was killed, and returns the last round of the directory. */
  resume(): Promise<StampedRound | undefined> {
    const place = this.#place
    return writing(place, async () => {
      const files = await place.disk.list(place.directory)
      const names = new Set(files)
      const logs = logsAmong(files)
      for (const log of logs.filter((each) => !names.has(each))) await this.#sealTorn(log)
      const last = await this.#lastRound(logs)
      for (const file of files.filter((each) => isLeftOver(each, names))) await place.disk.remove(pathIn(place, file))
      this.#logs = new Set(logsAmong(await place.disk.list(place.directory)))
      return last
    })
  }

  /** Resolves when the round is durable, with its stamp and with whether it has begun a log. */
  append(round: Round, entries: readonly Uint8Array[]): Promise<{ readonly stamp: string; readonly isFirst: boolean }> {
    return writing(this.#place, async () => {
      const hasSteppedBack = round.from <= this.#time
      if (hasSteppedBack) this.#epoch++
      this.#time = round.to
      const stamp = stampOf(this.#epoch, round.from)
      const current = this.#open
      if (current !== undefined && (hasSteppedBack || round.from >= current.sealAt || current.bytes >= SEAL.bytes))
        await this.seal().catch(unlessDeleted)

      const isFirst = this.#open === undefined
      const log = this.#open ?? (await this.#begin(`${stamp}.log`, round.from + SEAL.ms))
      const record = log.encoder.encode(round, entries)
      const bytes = isFirst ? Buffer.concat([FIRST_LINE, record]) : record
      await log.file.writeDurably(log.bytes, bytes)
      log.bytes += bytes.length
      return { stamp, isFirst }
    })
  }

  /** Gives the open log its final name. */
  seal(): Promise<void> {
    return writing(this.#place, async () => {
      const name = this.#open?.name
      await this.close()
      if (name !== undefined) await this.#rename(name)
    })
  }

  /** Leaves the open log as it is, for the next `resume`. */
  async close(): Promise<void> {
    const open = this.#open
    this.#open = undefined
    await open?.file.close()
  }

  /** Deletes the files that no moment from `since` on needs. */
  prune(since: number): Promise<void> {
    const place = this.#place
    return writing(place, async () => {
      const files = await place.disk.list(place.directory)
      const first = firstKeptLog(files, since)
      const round = first === undefined ? undefined : (await readLogFile(place, first)).rounds[0]
      if (first === undefined || round === undefined) return
      for (const file of unneededFiles(files, first, round)) {
        this.#logs.delete(file)
        await place.disk.remove(pathIn(place, file))
      }
    })
  }

  /** Finds the logs that someone else has deleted since the last call. The result returns the first one that a base needs, if any. */
  async findLost(): Promise<(base: string) => string | undefined> {
    const place = this.#place
    const known = [...this.#logs]
    this.#logs = new Set(logsAmong(await writing(place, () => place.disk.list(place.directory))))
    const lost = known.filter((log) => !this.#logs.has(log))
    return (base) => lost.find((log) => log >= (known[logAt(known, base)] as string))
  }

  async #begin(name: string, sealAt: number): Promise<OpenLog> {
    const file = await openIn(this.#place, name + OPEN, 'create')
    this.#logs.add(name)
    this.#open = { name, file, encoder: new RoundEncoder(), sealAt, bytes: 0 }
    await this.#place.disk.syncDirectory(this.#place.directory)
    return this.#open
  }

  async #sealTorn(log: string): Promise<void> {
    const { rounds, goodBytes } = await readLogFile(this.#place, log)
    if (rounds.length === 0) return this.#place.disk.remove(pathIn(this.#place, log + OPEN))
    {
      await using file = await openIn(this.#place, log + OPEN, 'write')
      await file.truncate(goodBytes)
      await file.datasync()
    }
    await this.#rename(log)
  }

  #rename(log: string): Promise<void> {
    return this.#place.disk.rename(pathIn(this.#place, log + OPEN), pathIn(this.#place, log))
  }

  async #lastRound(logs: readonly string[]): Promise<StampedRound | undefined> {
    this.#epoch = epochIn(logs.at(-1) ?? stampOf(0, 0))
    for (const log of logs.toReversed()) {
      const round = (await readLogFile(this.#place, log)).rounds.at(-1)
      if (round === undefined) continue
      this.#time = round.to
      return { ...round, stamp: stampOf(epochIn(log), round.from) }
    }
    return undefined
  }
}

/** An open log that someone has deleted cannot be renamed. `findLost` reports it. */
function unlessDeleted(error: Error): void {
  if ((error.cause as { code?: unknown } | undefined)?.code !== 'ENOENT') throw error
}

/** Whether a file is unfinished, or belongs to a base that has no description. A copy of a directory may also have stale open logs. */
function isLeftOver(file: string, names: ReadonlySet<string>): boolean {
  const base = baseOfFile(file)
  if (base !== undefined) return !names.has(`${base}.json`)
  const [log] = logsAmong([file])
  return log !== undefined && log !== file && names.has(log)
}
