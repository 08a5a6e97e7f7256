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
import { type Backup, encodeBackup, type Failure, framedBackup, type SavedFile } from './file.ts'
import { copyGroup, type FileSink, type GroupOptions } from './groups.ts'
import { RECORD, RecordWriter } from './records.ts'
import type { CopiedBackup } from './save.ts'
import { type Candidate, collectionTitle, missingEntry } from './selection.ts'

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
  const onDisk = (backup.onDisk ?? []).map((group): StateOnDisk => {
    const copy = async (save: FileSink): Promise<SavedFile | Failure> => {
      try {
        const { saved, source } = await copyGroup(client, group, options, save)
        const { entries: bytes, items: _, ...facts } = saved
        const file = { ...facts, bytes }
        options.onStreamed(file, saved.isStale ? source.name : undefined)
        return file
      } catch (error) {
        options.signal.throwIfAborted()
        return missingEntry(group, (error as Error).message)
      }
    }
    return { group, isInConflict: group.state.conflict !== undefined, copy }
  })
  return new BackupWriter(backup, onDisk, options).write()
}

/** A state on disk that this process has, as after a replay. */
export interface UnwrittenFile extends Omit<SavedFile, 'bytes'> {
  readonly bytes: Iterable<Uint8Array>
}

/** Like `writeBackup`, for states that need no network. */
export function writeStates(
  backup: Backup,
  files: readonly UnwrittenFile[],
  options: Pick<WriteOptions, 'file' | 'signal'> & { readonly onProgress: (title: string, bytes: number) => void },
): Promise<WrittenBackup> {
  const onDisk = files.map((file): StateOnDisk => {
    let bytes = 0
    async function* counted(): AsyncGenerator<Uint8Array> {
      for (const piece of file.bytes) {
        bytes += piece.length
        options.onProgress(collectionTitle(file), bytes)
        yield Buffer.from(piece) // the state machine may reuse its buffer
      }
    }
    return { group: file, isInConflict: false, copy: (save) => save(counted()).then(() => ({ ...file, bytes })) }
  })
  return new BackupWriter(backup, onDisk, { ...options, isInConflict: false }).write()
}

interface StateOnDisk {
  readonly group: Candidate
  readonly isInConflict: boolean
  /** Passes its file to `save`, or says why it is missing. */
  copy(save: FileSink): Promise<SavedFile | Failure>
}

type Destination = Pick<WriteOptions, 'file' | 'signal' | 'isInConflict'>

class BackupWriter {
  readonly #backup: Backup
  readonly #onDisk: readonly StateOnDisk[]
  readonly #options: Destination
  readonly #files: SavedFile[] = []
  readonly #missing: Failure[]
  #isInConflict: boolean
  #where = ''

  constructor(backup: Backup, onDisk: readonly StateOnDisk[], options: Destination) {
    this.#backup = backup
    this.#onDisk = onDisk
    this.#options = options
    this.#missing = [...backup.missing]
    this.#isInConflict = options.isInConflict
  }

  async write(): Promise<WrittenBackup> {
    const [first, ...others] = this.#onDisk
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

  async #writePlain(state: StateOnDisk): Promise<void> {
    const isStream = await writesDirectly(this.#options.file)
    let hasBegun = false
    this.#isInConflict = state.isInConflict
    await this.#copy(state, (bytes) => {
      // A pipe cannot take back the part that another member has sent.
      if (hasBegun && isStream) throw new MosaikError('ERR_INTERRUPTED', 'the copy has broken off; repeat the backup')
      hasBegun = true
      return this.#output(bytes)
    })
    this.#assertSaved()
  }

  async #writeRecords(groups: readonly StateOnDisk[]): Promise<void> {
    const records = new RecordWriter()
    const compressed = pipeline(Readable.from(records.bytes, { objectMode: false }), createGzip(FAST_GZIP), () => {})
    // The output reports the errors of both streams, and its own failure ends the records.
    this.#fill(records, groups).catch((error: unknown) => records.abort(error))
    await this.#output(compressed).finally(() => compressed.destroy())
  }

  async #fill(records: RecordWriter, groups: readonly StateOnDisk[]): Promise<void> {
    await records.begin(framedBackup(this.#backup))
    for (const own of groups) {
      const { name, kind, group } = own.group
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
  async #copy(state: StateOnDisk, save: FileSink): Promise<SavedFile | undefined> {
    const result = await state.copy(save)
    if ('reason' in result) {
      this.#missing.push(result)
      return undefined
    }
    this.#files.push(result)
    this.#isInConflict ||= state.isInConflict
    return result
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
