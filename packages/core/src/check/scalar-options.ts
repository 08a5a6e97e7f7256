/**
 * Returns the numbers and text among options and their members, so that they can be sent. A program may also have given
 * unknown members, of any type.
 */
export function scalarOptions<O extends object>(options: O, depth: number = 1): { [K in keyof O]?: NonNullable<O[K]> } {
  const kept = Object.entries(options).flatMap(([name, value]: [string, unknown]): [string, unknown][] => {
    if (typeof value === 'number' || typeof value === 'string') return [[name, value]]
    return depth > 0 && typeof value === 'object' && value !== null ? [[name, scalarOptions(value, depth - 1)]] : []
  })
  return Object.fromEntries(kept) as never
}
