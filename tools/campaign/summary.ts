import { textOf } from './parts.ts'
import type { Command, Part } from './parts.ts'
import type { Result } from './run.ts'

export interface Done extends Result {
  readonly part: Part
  readonly command: Command
  readonly seconds: number
}

export function minutesOf(seconds: number): string {
  return `${(seconds / 60).toFixed(1)} min`
}

/** Returns one line for each part, and below a failed part the commands that replay the failure. */
export function summaryOf(done: readonly Done[], omitted: readonly Part[]): string[] {
  return [...done.flatMap(linesOf), ...omitted.map(({ name, least }) => `not run  ${name}: needs ${minutesOf(least)}`)]
}

function linesOf({ part, command, seconds, failure, output }: Done): string[] {
  const covered = part.covered.exec(output)?.[1]
  const what = `${part.name} (${minutesOf(seconds)}): ${[failure, covered].filter((text) => text !== undefined).join('; ')}`
  if (failure === undefined) return [`passed   ${what}`]
  const named = [...output.matchAll(/^\s*replay:\s+(.+)$/gm)].map(([, replay]) => replay)
  return [`FAILED   ${what}`, ...(named.length > 0 ? named : [textOf(command)]).map((replay) => `  replay: ${replay}`)]
}
