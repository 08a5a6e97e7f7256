import type { Conduit } from './conduits.ts'
import type { Box, Layout } from './layout.ts'

/** A line on the map: the combined traffic of all streams and functions from one box to another. */
export interface StreamLine {
  readonly id: string
  readonly from: Box
  readonly to: Box
  readonly peers: ReadonlySet<string>
  /** The line's streams and functions, sorted by dropped items and then by items, the highest first. */
  readonly conduits: readonly { readonly kind: Conduit['kind']; readonly id: string; readonly items: number; readonly dropped: number }[]
  /** Items per second. `dropped` is also per second. */
  readonly items: number
  readonly dropped: number
}

/** Returns the lines between nodes. A family that is drawn as tiles or dots counts as one box. */
export function linesOf({ families }: Layout, conduits: readonly Conduit[]): readonly StreamLine[] {
  const places = new Map<string, { readonly id: string; readonly box: Box }>()
  for (const { family, style, nodes, ...box } of families) {
    for (const { member, ...own } of nodes) {
      const { peerId } = member.node
      places.set(peerId, style === 'names' ? { id: peerId, box: own } : { id: family.id, box })
    }
  }
  const lines = new Map<string, { line: StreamLine; conduits: Map<string, StreamLine['conduits'][number]>; peers: Set<string> }>()
  for (const { kind, id, edges } of conduits) {
    for (const { from, to, rate, isConnected } of edges) {
      const [a, b] = [places.get(from), places.get(to)]
      if (a === undefined || b === undefined || !isConnected) continue
      const key = `${a.id} ${b.id}`
      const known = lines.get(key)
      const [items, dropped] = [rate?.items ?? 0, rate?.dropped ?? 0]
      const inner = known?.conduits ?? new Map<string, StreamLine['conduits'][number]>()
      const before = inner.get(kind + id)
      inner.set(kind + id, { kind, id, items: items + (before?.items ?? 0), dropped: dropped + (before?.dropped ?? 0) })
      const peers = known?.peers ?? new Set<string>()
      peers.add(from).add(to)
      const line = {
        id: key,
        from: a.box,
        to: b.box,
        peers,
        conduits: [],
        items: items + (known?.line.items ?? 0),
        dropped: dropped + (known?.line.dropped ?? 0),
      }
      lines.set(key, { line, conduits: inner, peers })
    }
  }
  return Array.from(lines.values(), ({ line, conduits: inner }) => ({
    ...line,
    conduits: [...inner.values()].toSorted((a, b) => b.dropped - a.dropped || b.items - a.items),
  })).toSorted((a, b) => a.dropped - b.dropped)
}

/** Returns the stroke width, which grows with the logarithm of the rate. */
export function thicknessOf({ items }: StreamLine): number {
  return 1.25 + 1.1 * Math.log10(1 + items)
}

const APART = 5
const HEAD = 7
/** Largest distance of an arc's control points from its boxes, at which the arc still stays within the map's margin. */
const MAX_OUT = 40

export interface Drawing {
  readonly path: string
  readonly head: string
}

/**
 * Returns the SVG paths of a line and its arrowhead. Lines in opposite directions are offset so that they do not
 * overlap.
 */
export function drawingOf({ from, to }: StreamLine): Drawing {
  const [start, end] = [from.y + from.height / 2, to.y + to.height / 2]
  if (from.x + from.width < to.x) return curve(from.x + from.width, start - APART, to.x, end - APART, 1)
  if (to.x + to.width < from.x) return curve(from.x, start + APART, to.x + to.width, end + APART, -1)
  return arc(from, to)
}

function curve(x1: number, y1: number, x2: number, y2: number, direction: 1 | -1): Drawing {
  const [tip, bend] = [x2 - direction * HEAD, Math.max(24, Math.abs(x2 - x1) * 0.45) * direction]
  return { path: `M${x1} ${y1}C${x1 + bend} ${y1} ${tip - bend} ${y2} ${tip} ${y2}`, head: headAt(x2, y2, direction) }
}

/**
 * Draws a line within one column: downwards on the right, upwards on the left, or as a loop if both ends are the same
 * box.
 */
function arc(from: Box, to: Box): Drawing {
  const isLoop = from === to
  const direction = isLoop || to.y > from.y ? 1 : -1
  const side = (box: Box): number => (direction === 1 ? box.x + box.width : box.x)
  const [start, end] = isLoop ? [from.y + 7, from.y + 23] : [from.y + from.height / 2, to.y + to.height / 2]
  const span = Math.abs(end - start)
  const out = MAX_OUT * (span / (span + 30)) * direction
  const [x1, x2] = [side(from), side(to)]
  const tip = x2 + direction * HEAD
  return { path: `M${x1} ${start}C${x1 + out} ${start} ${tip + out} ${end} ${tip} ${end}`, head: headAt(x2, end, direction === 1 ? -1 : 1) }
}

function headAt(x: number, y: number, direction: 1 | -1): string {
  return `M${x} ${y}l${-HEAD * direction} -4v8z`
}
