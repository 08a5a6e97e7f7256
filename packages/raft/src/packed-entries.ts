/**
 * Encoded log entries that share one buffer, which saves an allocation for each. Each entry is a header of equal length
 * and one command, and follows a gap of equal length for its prefix in a frame.
 */
export class PackedEntries {
  readonly #memory: DataView
  /** For each entry, the offsets of its start and its end. */
  readonly #bounds: readonly number[]
  readonly #headerBytes: number

  constructor(memory: DataView, bounds: readonly number[], headerBytes: number) {
    this.#memory = memory
    this.#bounds = bounds
    this.#headerBytes = headerBytes
  }

  get count(): number {
    return this.#bounds.length / 2
  }

  /** Returns entry `i`, without copying it. */
  at(i: number): Uint8Array {
    return this.#view(this.#start(i), this.#end(i))
  }

  lengthAt(i: number): number {
    return this.#end(i) - this.#start(i)
  }

  commandAt(i: number): Uint8Array {
    return this.#view(this.#start(i) + this.#headerBytes, this.#end(i))
  }

  commandLengthAt(i: number): number {
    return this.lengthAt(i) - this.#headerBytes
  }

  /** Mixes command `i` into `hash`: its little-endian 32-bit words, and then its remaining bytes. */
  hashCommand(i: number, hash: number, mix: (hash: number, word: number) => number): number {
    const memory = this.#memory
    const end = this.#end(i)
    let at = this.#start(i) + this.#headerBytes
    let result = hash
    for (; at + 4 <= end; at += 4) result = mix(result, memory.getInt32(at, true))
    for (; at < end; at++) result = mix(result, memory.getUint8(at))
    return result
  }

  slice(from: number, to: number): PackedEntries {
    return new PackedEntries(this.#memory, this.#bounds.slice(2 * from, 2 * to), this.#headerBytes)
  }

  /** Returns all entries with the gaps before them, if there are several and those gaps have `gapBytes`. */
  bytes(gapBytes: number): Uint8Array | undefined {
    if (this.count < 2 || this.#start(1) - this.#end(0) !== gapBytes) return undefined
    return this.#view(this.#start(0) - gapBytes, this.#end(this.count - 1))
  }

  #start(i: number): number {
    return this.#bounds[2 * i] as number
  }

  #end(i: number): number {
    return this.#bounds[2 * i + 1] as number
  }

  #view(start: number, end: number): Uint8Array {
    return new Uint8Array(this.#memory.buffer, this.#memory.byteOffset + start, end - start)
  }
}
