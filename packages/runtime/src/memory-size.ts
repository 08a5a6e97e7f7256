import { MosaikError } from '@mosaik/core'

const MIN_BYTES = 2 ** 20
const SIZE = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i?))?b?$/i

/** Parses a number of bytes, or text such as `200MiB`, `200Mi` or `1.5 GB`. Throws `ERR_INVALID_OPTION`. */
export function memoryLimitOf(name: string, value: unknown): number | undefined {
  if (value === undefined) return undefined
  const [, amount, prefix = ' ', binary] = (typeof value === 'string' && SIZE.exec(value.trim())) || []
  const bytes = typeof value === 'number' ? value : Number(amount) * (binary ? 1_024 : 1_000) ** ' kmgt'.indexOf(prefix.toLowerCase())
  if (bytes >= MIN_BYTES) return Math.floor(bytes)
  const given = typeof value === 'string' ? JSON.stringify(value) : typeof value === 'number' ? value : `of the type ${typeof value}`
  throw new MosaikError('ERR_INVALID_OPTION', `${name} is ${given}; it must be a size of at least 1MiB, such as 200MiB or 2GB`, { value })
}
