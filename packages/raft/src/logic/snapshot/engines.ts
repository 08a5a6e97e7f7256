import type { State } from '../state.ts'

/**
 * Says that this member and its connected peers run different engines (`DiskStateMachine.engine`), if they do. That is then the likely
 * cause of differing states, and not the program's `apply`.
 */
export function explainEngines({ options: { engine }, peers }: Readonly<State>): string | undefined {
  const others = new Set(peers.values().map(({ introduction }) => introduction?.engine ?? engine))
  others.delete(engine)
  if (engine === undefined || others.size === 0) return undefined
  return `this member runs ${engine} and others run ${[...others].join(' and ')}, which may compute different values, such as for floats as text`
}
