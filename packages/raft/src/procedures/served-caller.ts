import { type CanonicalValue, CloseReasons, type Link } from '@mosaik/core'
import { GroupCloseReasons } from '../bond/wire/protocol.ts'
import { CLIENT_LINK, joinPieces, PieceSender } from '../client/pieces.ts'
import { failureOf } from '../client/served-client.ts'
import { REVISION } from '../client/wire.ts'
import type { GroupMember } from '../driver/member.ts'
import { count, malformed, text } from '../wire/shape.ts'
import type { ProcedureHandler } from './types.ts'
import { type CallerMessage, MAX_PROCEDURE_BYTES, MAX_PROCEDURE_CALLS } from './wire.ts'

const GONE = new Error('the caller no longer waits')

/** Serves one node's calls of one procedure, until the member's leader changes. */
export class ServedCaller {
  readonly #link: Link
  readonly #member: GroupMember
  readonly #sender: PieceSender
  readonly #running = new Map<number, AbortController>()
  #handler: ProcedureHandler | undefined

  constructor(link: Link, member: GroupMember, proof: Uint8Array) {
    const [leader, watching] = [member.view.leader.value, new AbortController()]
    this.#link = link
    this.#member = member
    this.#sender = new PieceSender(link, undefined, MAX_PROCEDURE_BYTES)
    this.#sender.send([proof, leader ?? null, REVISION])
    const end = (): void => link.abort({ ...GroupCloseReasons.Departed, detail: 'it has lost or changed its leader' })
    member.view.leader.until((now) => now === undefined || now !== leader, { signal: watching.signal }).then(end, end)
    void link.closed.then(() => [watching, ...this.#running.values()].forEach((each) => each.abort(GONE)))
    const join = joinPieces<CallerMessage>(MAX_PROCEDURE_BYTES, (message) => this.#handle(message))
    link.onMessage((piece) => {
      if (piece.length === CLIENT_LINK.maxMessageBytes) this.#sender.send([], true) // a ping may be far behind on a narrow link
      join(piece)
    })
  }

  #handle(message: CallerMessage): void {
    switch (message[0]) {
      case 'open':
        this.#handler = this.#member.leadership.procedureNamed?.(text(message[1], 'name'))
        return void this.#sender.send(['opened', this.#handler !== undefined])
      case 'call':
        if (this.#handler === undefined || this.#running.has(message[1]) || this.#running.size >= MAX_PROCEDURE_CALLS)
          throw malformed('call')
        return void this.#run(this.#handler, count(message[1], 'id'), message[2])
      case 'cancel':
        this.#running.get(message[1])?.abort(GONE)
        return void this.#running.delete(message[1])
      case 'ping':
        return void this.#sender.send([], true)
      default:
        throw malformed('message')
    }
  }

  async #run(handler: ProcedureHandler, id: number, request: CanonicalValue): Promise<void> {
    const running = new AbortController()
    this.#running.set(id, running)
    try {
      const reply = await handler(request, running.signal)
      if (this.#sender.queuedBytes > MAX_PROCEDURE_BYTES)
        this.#link.abort({ ...CloseReasons.TooManyRequests, detail: 'the caller reads too slowly' })
      else if (!running.signal.aborted) this.#sender.send(['reply', id, reply])
    } catch (error) {
      if (!running.signal.aborted) this.#sender.send(['failed', id, failureOf(error)])
    }
    this.#running.delete(id)
  }
}
