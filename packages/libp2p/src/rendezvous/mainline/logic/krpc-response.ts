/** Maximum nesting depth of lists and dictionaries. Responses need 3. */
const MAX_DEPTH = 8

/** A bencoded value. Byte strings are represented as text with one character per byte. */
type Value = string | number | readonly Value[] | ReadonlyMap<string, Value>

/** Fields of a response that must be byte strings if they are present. */
const TEXTS = ['id', 'nodes', 'token', 'v', 'k', 'sig', 'salt']
const ID_BYTES = 20

/**
 * Returns true if a packet is a well-formed KRPC response or error from a Mainline DHT node. No other packet may reach
 * `bittorrent-dht`: its decoder loops forever on a string of negative length, and fields of unexpected types make it
 * throw.
 *
 * @param packet the packet as text with one character per byte
 */
export function isKrpcResponse(packet: string): boolean {
  try {
    const message = new Reader(packet).read(0)
    if (!(message instanceof Map)) return false
    const response: Value | undefined = message.get('r')
    // Some nodes include the response field `r` in an error message. The DHT library reads `r` even in an error
    // message, so the field must be valid if it is present.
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

/** A strict bencode parser. It throws on malformed input. */
class Reader {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  read(depth: number): Value {
    if (depth > MAX_DEPTH) throw new RangeError(`the DHT response is nested more than ${MAX_DEPTH} levels deep`)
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

  /**
   * Reads a dictionary key. Throws for a name that every JavaScript object inherits, such as `constructor`. The library
   * `bittorrent-dht` could not tell such a key from the inherited property of the same name.
   */
  #key(): string {
    const key = this.#string()
    if (key in {}) throw new TypeError(`${key} is not allowed as a dictionary key in a KRPC response`)
    return key
  }

  #string(): string {
    const length = Number(this.#match(/(\d{1,5}):/y))
    const text = this.#text.slice(this.#at, this.#at + length)
    if (text.length < length) throw new RangeError(`the DHT response ends in the middle of a string of ${length} bytes`)
    this.#at += length
    return text
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at
    const found = pattern.exec(this.#text)
    if (found === null) throw new SyntaxError(`the DHT response is not valid bencode at byte ${this.#at}`)
    this.#at = pattern.lastIndex
    return found[1] as string
  }
}
