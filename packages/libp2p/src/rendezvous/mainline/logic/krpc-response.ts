/** Nesting of lists and dictionaries; answers need 3. */
const MAX_DEPTH = 8

/** Byte strings as text of one character a byte. */
type Value = string | number | readonly Value[] | ReadonlyMap<string, Value>

/** Fields of an answer that are byte strings wherever they are present. */
const TEXTS = ['id', 'nodes', 'token', 'v', 'k', 'sig', 'salt']
const ID_BYTES = 20

/**
 * Whether a packet is a well-formed answer, or a refusal, of a node of the Mainline DHT. `bittorrent-dht` must not
 * get any other: its decoder never returns from a string of negative length, and fields of unexpected types make it throw.
 *
 * @param packet a character a byte
 */
export function isKrpcResponse(packet: string): boolean {
  try {
    const message = new Reader(packet).read(0)
    if (!(message instanceof Map)) return false
    const response: Value | undefined = message.get('r')
    // Some nodes add `r` to an error, and the library reads it there, too.
    if (message.get('y') === 'e') return Array.isArray(message.get('e')) && (response === undefined || isResponse(response))
    return message.get('y') === 'r' && isResponse(response)
  } catch {
    return false
  }
}

function isResponse(response: Value | undefined): boolean {
  if (!(response instanceof Map)) return false
  const isText = (name: string): boolean => ['string', 'undefined'].includes(typeof response.get(name))
  return TEXTS.every(isText) && response.get('id')?.length === ID_BYTES && Number.isSafeInteger(response.get('seq') ?? 0)
}

/** Reads bencode, strictly. Throws where it is none. */
class Reader {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  read(depth: number): Value {
    if (depth > MAX_DEPTH) throw new RangeError('too deep')
    const kind = this.#text[this.#at]
    if (kind === 'i') return Number(this.#match(/i(-?\d{1,20})e/y))
    if (kind !== 'l' && kind !== 'd') return this.#string()
    this.#at++
    const list: Value[] = []
    const dictionary = new Map<string, Value>()
    while (this.#text[this.#at] !== 'e') {
      if (kind === 'l') list.push(this.read(depth + 1))
      else dictionary.set(this.#key(), this.read(depth + 1))
    }
    this.#at++
    return kind === 'l' ? list : dictionary
  }

  /** Rejects names that every object inherits: the library would read them as fields. */
  #key(): string {
    const key = this.#string()
    if (key in {}) throw new TypeError(`${key} is no field`)
    return key
  }

  #string(): string {
    const length = Number(this.#match(/(\d{1,5}):/y))
    const text = this.#text.slice(this.#at, this.#at + length)
    if (text.length < length) throw new RangeError('cut short')
    this.#at += length
    return text
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at
    const found = pattern.exec(this.#text)
    if (found === null) throw new SyntaxError('not bencode')
    this.#at = pattern.lastIndex
    return found[1] as string
  }
}
