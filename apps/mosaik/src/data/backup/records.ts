/** The frame of a backup that has states on disk, which are written and read as streams. docs/protocol/backup.md describes it. */
import { createHash } from 'node:crypto'
import { RECORD_HEAD_BYTES, RECORDS_LINE } from '@mosaik/core/internal'

/** The types of records. A `begin` without its `end` is a copy that has broken off. */
export const RECORD = { memory: 1, begin: 2, part: 3, end: 4, last: 5 } as const

const HASH_BYTES = 32
const LENGTH_BYTES = RECORD_HEAD_BYTES - 1
/** Maximum length of any record but the first. It keeps a damaged length from filling the memory. */
const MAX_RECORD_BYTES = 2 ** 26
/** Node.js accepts less than 2 GiB in one `hash.update`. */
const MAX_PIECE_BYTES = 2 ** 30

/** Turns records into the uncompressed file. Each call waits for the reader of `bytes`, and rejects once that has given up. */
export class RecordWriter {
  readonly bytes: AsyncIterable<Uint8Array>
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>
  readonly #hash = createHash('sha256')

  constructor() {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>()
    this.bytes = readable
    this.#writer = writable.getWriter()
  }

  async begin(memory: readonly Uint8Array[]): Promise<void> {
    await this.#write(Buffer.from(RECORDS_LINE))
    await this.add(RECORD.memory, memory)
  }

  async add(type: number, parts: readonly Uint8Array[]): Promise<void> {
    const head = Buffer.alloc(RECORD_HEAD_BYTES, type)
    const length = parts.reduce((sum, part) => sum + part.length, 0)
    head.writeUIntBE(length, 1, LENGTH_BYTES)
    for (const part of [head, ...parts]) await this.#write(part)
  }

  addJson(type: number, value: object): Promise<void> {
    return this.add(type, [Buffer.from(JSON.stringify(value))])
  }

  async end(last: object): Promise<void> {
    await this.addJson(RECORD.last, last)
    await this.#writer.write(this.#hash.digest())
    await this.#writer.close()
  }

  /** Makes the reader of `bytes` fail. */
  abort(error: unknown): Promise<void> {
    return this.#writer.abort(error)
  }

  async #write(bytes: Uint8Array): Promise<void> {
    for (const piece of piecesOf(bytes)) {
      this.#hash.update(piece)
      await this.#writer.write(piece)
    }
  }
}

/** Yields the records of an uncompressed file. They are verified only when it ends. Throws a `RangeError` for a damaged file. */
export async function* readRecords(source: AsyncIterable<Buffer>): AsyncGenerator<readonly [type: number, content: Buffer]> {
  await using input = new ExactReader(source)
  const hash = createHash('sha256').update(await input.read(RECORDS_LINE.length))
  for (let count = 0, type = 0; type !== RECORD.last; count++) {
    const head = await input.read(RECORD_HEAD_BYTES)
    type = head.readUInt8()
    const length = head.readUIntBE(1, LENGTH_BYTES)
    const isValid = count === 0 ? type === RECORD.memory : type > RECORD.memory && type <= RECORD.last && length <= MAX_RECORD_BYTES
    if (!isValid) throw new RangeError(`its record ${count + 1} has the type ${type} and the length ${length}`)
    const content = await input.read(length)
    for (const piece of [head, ...piecesOf(content)]) hash.update(piece)
    yield [type, content]
  }
  if (!hash.digest().equals(await input.read(HASH_BYTES))) throw new RangeError('its checksum does not match')
  if (await input.fill(1)) throw new RangeError('it continues after its checksum')
}

function* piecesOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += MAX_PIECE_BYTES) yield bytes.subarray(at, at + MAX_PIECE_BYTES)
}

class ExactReader implements AsyncDisposable {
  readonly #source: AsyncIterator<Buffer>
  #rest: Buffer = Buffer.alloc(0)

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** Returns whether `length` more bytes exist. */
  async fill(length: number): Promise<boolean> {
    const chunks = [this.#rest]
    for (let size = this.#rest.length; size < length;) {
      const next = await this.#source.next()
      if (next.done === true) return false
      chunks.push(next.value)
      size += next.value.length
    }
    if (chunks.length > 1) this.#rest = Buffer.concat(chunks)
    return true
  }

  async read(length: number): Promise<Buffer> {
    if (!(await this.fill(length))) throw new RangeError('it ends too early')
    const bytes = this.#rest.subarray(0, length)
    this.#rest = this.#rest.subarray(length)
    return bytes
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#source.return?.()
  }
}
