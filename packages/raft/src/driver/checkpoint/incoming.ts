import type { PeerId } from '@mosaik/core'
import type { LineageId } from '../../logic/types.ts'
import type { SnapshotItem, SnapshotReceiver } from '../../types.ts'
import { decodeHead, decodeNote, levelOfNote, type Note, NOTE_SECTION, openPart, type TransferHead } from '../../wire/checkpoint.ts'
import { Unchunker } from '../../wire/chunks.ts'
import type { FetchProgress, Verdict } from '../state/fetcher.ts'
import { ITEMS_PER_STEP } from '../state/installer.ts'

/** A checkpoint on its way into the machine. All parts come from the member that has sent the head, and an empty one is the last. */
export class IncomingTransfer implements FetchProgress {
  total: number | undefined
  count = 0
  /** Size of the values of the machine's items so far. */
  bytes = 0
  source: PeerId | undefined
  head: TransferHead | undefined
  readonly #lineage: LineageId | undefined
  readonly #receiver: SnapshotReceiver
  readonly #onHead: (head: TransferHead) => void
  readonly #unchunker = new Unchunker()
  #note: Note | undefined
  #staged: readonly SnapshotItem[] = []

  /** The sender must be in `lineage`. */
  constructor(lineage: LineageId | undefined, receiver: SnapshotReceiver, onHead: (head: TransferHead) => void) {
    this.#lineage = lineage
    this.#receiver = receiver
    this.#onHead = onHead
  }

  verify(part: number, sealed: Uint8Array, peer: PeerId): Verdict {
    if (sealed.length === 0) return 'not yet'
    const content = openPart(this.head?.id ?? '', part, sealed)
    if (content === undefined) return 'damaged'
    if (part === 0) {
      const head = decodeHead(content)
      if (head.lineage !== this.#lineage) return 'gone'
      this.head = head
      this.source = peer
      this.total = Infinity
      this.#onHead(head)
    } else if (content.length === 0) this.total = Math.min(this.total as number, part - 1)
    return content
  }

  get level(): number {
    return this.#note === undefined ? 0 : levelOfNote(this.#note)
  }

  get hasStaged(): boolean {
    return this.#staged.length > 0
  }

  stage(chunk: Uint8Array): void {
    const { section, items } = this.#unchunker.read(chunk)
    this.count++
    if (items[0] === undefined) return
    this.#unchunker.starts.length = 0
    if (section === NOTE_SECTION) this.#note = decodeNote(items[0][1])
    else this.#staged = items
    for (const [, value] of this.#staged) this.bytes += value.length
  }

  step(): void {
    this.#receiver.add(this.#staged.slice(0, ITEMS_PER_STEP))
    this.#staged = this.#staged.slice(ITEMS_PER_STEP)
  }

  /** Replaces the machine's state, and returns the sender's note. */
  commit(): Note {
    this.#unchunker.end()
    this.#receiver.commit()
    return this.#note as Note
  }
}
