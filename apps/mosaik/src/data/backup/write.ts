/** Writes a backup in the lowest format that its contents allow, and streams the states on disk into it. */
import { stat } from 'node:fs/promises'
import { pipeline, Readable } from 'node:stream'
import { constants, createGzip } from 'node:zlib'
import { assertNoJournal } from '@mosaik/core/internal'
import { systemDisk } from '@mosaik/core/system'
import { MosaikError } from '@mosaik/node'
import type { NetworkClient } from '../../connect.ts'
import { sanitize } from '../../terminal/text.ts'
import { writeOutput } from '../files/output.ts'
import { encodeBackup, type Failure, framedBackup, type SavedFile } from './file.ts'
import { copyGroup, type FileSink, type GroupOptions, type OwnGroup } from './groups.ts'
import { RECORD, RecordWriter } from './records.ts'
import type { CopiedBackup } from './save.ts'
import { missingEntry } from './selection.ts'

/** A database of gigabytes would take minutes at the default level. */
const FAST_GZIP = { level: constants.Z_BEST_SPEED, chunkSize: 2 ** 18 }

export interface WriteOptions extends GroupOptions {
  /** The file's path, or `-` for the standard output. */
  readonly file: string
  /** Whether one of the groups in memory was in conflict. */
  readonly isInConflict: boolean
  /** Like `SaveOptions.onCopied`. */
  readonly onStreamed: (saved: SavedFile, staleFrom: string | undefined) => void
}

export interface WrittenBackup {
  /** The file's location, for messages. */
  readonly where: string
  readonly files: readonly SavedFile[]
  readonly missing: readonly Failure[]
}

/**
 * A backup that lacks something, or has only one side of a conflict, never overwrites the given file. It goes to
 * `<file>.incomplete` or `<file>.conflict` instead. Rejects with `ERR_NOT_FOUND` if nothing could be saved.
 */
export function writeBackup(client: NetworkClient, backup: CopiedBackup, options: WriteOptions): Promise<WrittenBackup> {
  return new BackupWriter(client, backup, options).write()
}

class BackupWriter {
  readonly #client: NetworkClient
  readonly #backup: CopiedBackup
  readonly #options: WriteOptions
  readonly #files: SavedFile[] = []
  readonly #missing: Failure[]
  #isInConflict: boolean
  #where = ''

  constructor(client: NetworkClient, backup: CopiedBackup, options: WriteOptions) {
    this.#client = client
    this.#backup = backup
    this.#options = options
    this.#missing = [...backup.missing]
    this.#isInConflict = options.isInConflict
  }

  async write(): Promise<WrittenBackup> {
    const [first, ...others] = this.#backup.onDisk ?? []
    if (first === undefined) {
      this.#assertSaved()
      await this.#output(encodeBackup(this.#backup))
    } else if (others.length + this.#inMemory + this.#missing.length === 0) await this.#writePlain(first)
    else await this.#writeRecords([first, ...others])
    return { where: this.#where, files: this.#files, missing: this.#missing }
  }

  get #inMemory(): number {
    return this.#backup.collections.length + (this.#backup.groups?.length ?? 0)
  }

  #assertSaved(): void {
    if (this.#inMemory + this.#files.length > 0) return
    const why =
      this.#missing.length === 0 ? 'no collection was found, and no group with a state' : `nothing could be saved:${listed(this.#missing)}`
    throw new MosaikError('ERR_NOT_FOUND', `no backup was written: ${why}`)
  }

  async #writePlain(group: OwnGroup): Promise<void> {
    const isStream = await writesDirectly(this.#options.file)
    let hasBegun = false
    this.#isInConflict = group.state.conflict !== undefined
    await this.#copy(group, (bytes) => {
      // A pipe cannot take back the part that another member has sent.
      if (hasBegun && isStream) throw new MosaikError('ERR_INTERRUPTED', 'the copy has broken off; repeat the backup')
      hasBegun = true
      return this.#output(bytes)
    })
    this.#assertSaved()
  }

  async #writeRecords(groups: readonly OwnGroup[]): Promise<void> {
    const records = new RecordWriter()
    const compressed = pipeline(Readable.from(records.bytes, { objectMode: false }), createGzip(FAST_GZIP), () => {})
    // The output reports the errors of both streams, and its own failure ends the records.
    this.#fill(records, groups).catch((error: unknown) => records.abort(error))
    await this.#output(compressed).finally(() => compressed.destroy())
  }

  async #fill(records: RecordWriter, groups: readonly OwnGroup[]): Promise<void> {
    await records.begin(framedBackup(this.#backup))
    for (const own of groups) {
      const { name, kind, group } = own
      const saved = await this.#copy(own, async (bytes) => {
        await records.addJson(RECORD.begin, { name, kind, group })
        for await (const part of bytes) await records.add(RECORD.part, [part])
      })
      if (saved !== undefined) await records.addJson(RECORD.end, saved)
    }
    this.#assertSaved()
    await records.end({ missing: this.#missing })
  }

  /** Returns undefined for a group that is missing. */
  async #copy(group: OwnGroup, save: FileSink): Promise<SavedFile | undefined> {
    try {
      const { saved, source } = await copyGroup(this.#client, group, this.#options, save)
      const { entries: bytes, items: _, ...facts } = saved
      const file = { ...facts, bytes }
      this.#files.push(file)
      this.#isInConflict ||= group.state.conflict !== undefined
      this.#options.onStreamed(file, saved.isStale ? source.name : undefined)
      return file
    } catch (error) {
      this.#options.signal.throwIfAborted()
      this.#missing.push(missingEntry(group, (error as Error).message))
      return undefined
    }
  }

  async #output(bytes: AsyncIterable<Uint8Array>): Promise<void> {
    const { file, signal } = this.#options
    const hasFile = file !== '-' && file !== '/dev/stdout' && (await stat(file).catch(() => undefined))?.isFile() === true
    const suffix = (): string => (hasFile ? this.#flaw : '')
    await writeFile(bytes, file, { signal, suffix })
    this.#where = outputName(file) + suffix()
  }

  get #flaw(): string {
    if (this.#isInConflict) return '.conflict'
    return this.#missing.length > 0 ? '.incomplete' : ''
  }
}

/** Whether the output goes to a pipe, a device or the standard output, instead of a new file. */
async function writesDirectly(file: string): Promise<boolean> {
  return file === '-' || file === '/dev/stdout' || (await stat(file).catch(() => undefined))?.isFile() === false
}

export function listed(failures: readonly Failure[]): string {
  const lines = failures.flatMap(({ title, reason, exclude }) => [
    `\n  ${title}: ${reason}`,
    ...(exclude === undefined ? [] : [`\n    To leave it out, pass --exclude ${exclude}`]),
  ])
  return lines.join('')
}

export function outputName(file: string): string {
  return file === '-' ? 'the standard output' : sanitize(file)
}

/** Writes a private file, or the standard output for `-`. */
export async function writeFile(
  bytes: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  file: string,
  options: { readonly signal: AbortSignal; readonly suffix?: () => string },
): Promise<void> {
  try {
    await writeOutput(bytes, file === '-' ? undefined : file, {
      ...options,
      mode: 0o600,
      checkTarget: (path) => assertNoJournal(systemDisk, path),
    })
  } catch (cause) {
    if (MosaikError.is(cause)) throw cause
    throw new MosaikError('ERR_STORAGE', `${outputName(file)} cannot be written: ${(cause as Error).message}`, { cause })
  }
}
