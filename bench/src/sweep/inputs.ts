/** The data that the suites work on. It resembles a shop's, with text that is not ASCII. */

export const CITIES: readonly string[] = ['Zürich', '東京', 'São Paulo', 'Kraków', 'Москва', 'Lisboa']
/** Number of calls in a row that makes single calls. */
export const CALLS: number = 1_000
/** Number of keys that share a folder. */
export const FOLDER_SIZE: number = 20
const PIECE = 1_000

export interface Order {
  readonly id: number
  readonly placedAt: Date
  readonly customer: object
  readonly lines: readonly object[]
  readonly tags: readonly string[]
  readonly isPaid: boolean
}

/** Returns an order of about 330 bytes of JSON. */
export function order(i: number): Order {
  const address = { city: CITIES[i % CITIES.length], street: 'Hauptstraße 17', zip: String(10_000 + (i % 80_000)) }
  return {
    id: i,
    placedAt: new Date(1.7e12 + 1_000 * i),
    customer: { name: `Zoë Müller ${i}`, address },
    lines: [0, 1, 2].map((line) => ({ sku: `SKU-${(i * 7 + line) % 9_973}`, count: line + 1, price: 19.99 + line })),
    tags: ['gift', 'express'],
    isPaid: i % 2 === 0,
  }
}

/** Returns eight hex digits, whose order differs from that of `i`. */
export const scatter = (i: number): string => (Math.imul(i + 1, 2_654_435_761) >>> 0).toString(16).padStart(8, '0')
export const folder = (i: number): string => `kunden/münchen/${scatter(Math.floor(i / FOLDER_SIZE))}/`
export const key = (i: number): string => `${folder(i)}bestellung-${i}`
export const entry = (i: number): [string, Order] => [key(i), order(i)]
/** Returns the `i`th of the indexes below `n`, in a scattered order. */
export const pick = (i: number, n: number): number => (i * 7_919) % n

export function times<T>(total: number, make: (i: number) => T): T[] {
  return Array.from({ length: total }, (_, i) => make(i))
}

/** Writes `total` items in pieces. */
export async function fill<T>(total: number, make: (i: number) => T, write: (items: T[]) => unknown): Promise<void> {
  for (let at = 0; at < total; at += PIECE) await write(times(Math.min(PIECE, total - at), (i) => make(at + i)))
}
