/** Returns a value as JSON, for comparisons and messages. `undefined` becomes "nothing". */
export function jsonOf(value: unknown): string {
  return JSON.stringify(value) ?? 'nothing'
}
