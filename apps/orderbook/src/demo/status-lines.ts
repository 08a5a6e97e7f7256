import type { Child, ChildState } from './child.ts'
import { number } from './summary.ts'

/** A piece of a status line that is never split across lines. */
export interface StatusItem {
  readonly text: string
  /** State of the process that the item describes, which determines its colour. */
  readonly state?: ChildState
}

/** A line of items, printed with `ITEM_GAP` between them. */
export type StatusLine = readonly StatusItem[]

export const ITEM_GAP = '  '

export function leaderOf(children: readonly Child[]): Child | undefined {
  const led = children.filter(({ state, lastEvent }) => state === 'running' && lastEvent('status')['isLeader'] === true)
  return led.toSorted((a, b) => number(b.lastEvent('status'), 'term') - number(a.lastEvent('status'), 'term'))[0]
}

function factsOf(children: readonly Child[], rateOf: (fills: number) => number): StatusLine {
  const leader = leaderOf(children)
  const fills = number(observed(children), 'fills')
  const most = (name: string): number => Math.max(0, ...children.map(({ lastEvent }) => number(lastEvent('status'), name)))
  const streams = leader?.lastEvent('streams') ?? {}
  return [
    `leader ${leader?.name ?? 'none'}`,
    `members ${most('members')}`,
    `fills ${fills}, ${rateOf(fills)} per second`,
    `streams ${number(streams, 'traders')} in, ${number(streams, 'observers')} out`,
    `instructions ${most('instructions')}`,
  ].map((text) => ({ text }))
}

/**
 * Returns the status display in lines of at most `width` characters: a summary, the best prices of each pair, then the
 * processes. `rateOf` converts the total number of fills to a rate.
 */
export function statusLinesOf(children: readonly Child[], rateOf: (fills: number) => number, width: number): readonly StatusLine[] {
  const states = children.map(({ name, state }) => ({ text: `${name} ${state}`, state }))
  return [
    ...fitted(factsOf(children, rateOf), width),
    ...pairsOf(children).flatMap((pair) => fitted(pair, width).slice(0, 1)), // one line per pair; items that do not fit are dropped
    ...fitted(states, width),
  ]
}

function pairsOf(children: readonly Child[]): readonly StatusLine[] {
  const { top = {}, prices = {} } = observed(children) as {
    readonly top?: Readonly<Record<string, { readonly bid?: number; readonly ask?: number }>>
    readonly prices?: Readonly<Record<string, number>>
  }
  const longest = Math.max(0, ...Object.keys(top).map(({ length }) => length))
  return Object.entries(top).map(([pair, { bid, ask }]) =>
    [pair.padEnd(longest), `bid ${bid ?? '-'}`, `ask ${ask ?? '-'}`, `last ${prices[pair] ?? '-'}`].map((text) => ({ text })),
  )
}

function observed(children: readonly Child[]): Readonly<Record<string, unknown>> {
  return children.find(({ name }) => name === 'observer')?.lastEvent('status') ?? {}
}

/** Wraps items into lines of at most `width` characters. An item that is longer than a line is truncated. */
function fitted(items: StatusLine, width: number): readonly StatusLine[] {
  const lines: StatusItem[][] = []
  let left = 0
  for (const item of items) {
    const text = item.text.slice(0, width)
    if (lines.length === 0 || left < ITEM_GAP.length + text.length) {
      lines.push([])
      left = width + ITEM_GAP.length
    }
    lines.at(-1)?.push({ ...item, text })
    left -= ITEM_GAP.length + text.length
  }
  return lines
}
