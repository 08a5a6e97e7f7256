import { cbor, type Codec, type Logger } from '@mosaik/core'
import { encodeCompatibly, logOnly, type Loss } from '@mosaik/core/internal'

/**
 * Default codec for replies and snapshots. Its `compatible` option makes it encode and decode exactly as release 0.1.0
 * did. Members of all Mosaik versions therefore produce the same bytes, and values in old logs still decode as they did
 * when they were written.
 */
export const KEPT: Codec<unknown> = cbor({ compatible: true })

/** Notices the content that a machine's replies and snapshots lose in the default codec. */
export class LossCheck {
  readonly #logger: Logger
  #loss: string | undefined
  #hasWarnedOfText = false

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Returns a codec with the bytes of `KEPT`, for the values called `name`. */
  codec(name: string): Codec<unknown> {
    const onLoss = ({ text, isMinor }: Loss): void => {
      if (!isMinor) {
        this.#loss = text
        return
      }
      if (!this.#hasWarnedOfText)
        this.#logger.warn('%s, and is stored with U+FFFD in its place; call toWellFormed() in apply()', logOnly(text))
      this.#hasWarnedOfText = true
    }
    return { encode: (value) => encodeCompatibly(value, name, onLoss), decode: KEPT.decode }
  }

  /** Returns the content that the latest value has lost. */
  take(): string | undefined {
    const loss = this.#loss
    this.#loss = undefined
    return loss
  }
}
