/** Returns the value of the flag `--name` as a whole number of at least `min`. Throws a `TypeError` otherwise. */
export function integerFlag(name: string, text: string, min: number): number {
  const value = Number(text)
  if (Number.isSafeInteger(value) && value >= min) return value
  throw new TypeError(`--${name} is ${text}; it must be a whole number of at least ${min}`)
}
