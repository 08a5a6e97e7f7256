import { Graph, layout } from '@dagrejs/dagre'
import type { Conduit } from './conduits.ts'
import type { FamilyMember, NodeFamily } from './families.ts'

export interface Box {
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

/** How a family's nodes are drawn: with full names, as tiles with short names, or as dots. */
export type Style = 'names' | 'tiles' | 'dots'

export interface PlacedNode extends Box {
  readonly member: FamilyMember
  /** The node's name, truncated to fit its box. */
  readonly text: string
}

export interface PlacedFamily extends Box {
  readonly family: NodeFamily
  readonly style: Style
  readonly nodes: readonly PlacedNode[]
}

export interface Layout {
  readonly width: number
  readonly height: number
  readonly families: readonly PlacedFamily[]
}

const MAX_NAMES = 8
const MAX_TILES = 240
const TITLE = 26
const PAD = 10
const NAME = { height: 30, gap: 8, min: 92, max: 190, around: 38 }
const TILE = { height: 20, gap: 4, min: 26, max: 120, around: 12 }
const DOT = { height: 9, gap: 3, min: 9, max: 9, around: 9 }
const COLUMN_GAP = 120
const NARROW = 600
const NARROW_GAP = 48
const ROW_GAP = 24
const MAX_STRETCH = 2
/** Minimum width available to the rows of nodes that are in no stream, in pixels. */
const MIN_ROW_WIDTH = 640

/**
 * Lays out families so that streams run from left to right where possible. Families without streams go below. Columns
 * spread out to use the available width (`room`).
 */
export function layoutOf(families: readonly NodeFamily[], flows: readonly Flow[], measure: (text: string) => number, room: number): Layout {
  // All names have the same width, so that columns are straight.
  const named = families.filter(({ members }) => members.length <= MAX_NAMES).flatMap(({ members }) => members.map(({ name }) => name))
  const sized = families.map((family) => sizedFamily(family, measure, widthFor(named, NAME, measure)))
  const linked = new Set(flows.flatMap(({ from, to }) => [from, to]))
  const graph = new Graph()
    .setGraph({ rankdir: 'LR', nodesep: ROW_GAP, ranksep: room < NARROW ? NARROW_GAP : COLUMN_GAP })
    .setDefaultEdgeLabel(() => ({}))
  for (const { family, width, height } of sized) if (linked.has(family.id)) graph.setNode(family.id, { width, height })
  for (const { from, to } of flows) graph.setEdge(from, to)
  if (linked.size > 0) layout(graph)
  const placed = spread(
    sized
      .filter(({ family }) => linked.has(family.id))
      .map((family) => {
        const { x, y } = graph.node(family.family.id) as { readonly x: number; readonly y: number }
        return moved(family, x - family.width / 2, y - family.height / 2)
      }),
    room,
  )
  const rest = sized.filter(({ family }) => !linked.has(family.id))
  return withRest(placed, rest, Math.min(room, MIN_ROW_WIDTH))
}

/** Moves the columns further apart if the available width allows it. */
function spread(families: readonly PlacedFamily[], room: number): readonly PlacedFamily[] {
  const widest = Math.max(0, ...families.map(({ width }) => width))
  const last = Math.max(1, ...families.map(({ x }) => x))
  const stretch = Math.min(MAX_STRETCH, Math.max(1, (room - widest) / last))
  return families.map((family) => moved(family, family.x * (stretch - 1), 0))
}

/**
 * Places the families without streams in rows below the others. The rows are as wide as the others, or `least` if that
 * is more.
 */
function withRest(placed: readonly PlacedFamily[], rest: readonly PlacedFamily[], least: number): Layout {
  const sizeOf = (families: readonly PlacedFamily[]): { readonly width: number; readonly height: number } => ({
    width: Math.max(0, ...families.map((family) => family.x + family.width)),
    height: Math.max(0, ...families.map((family) => family.y + family.height)),
  })
  const above = sizeOf(placed)
  const room = Math.max(above.width, least)
  const all = [...placed]
  let [x, y, row] = [0, placed.length === 0 ? 0 : above.height + 2 * ROW_GAP, 0]
  for (const family of rest) {
    if (x > 0 && x + family.width > room) [x, y, row] = [0, y + row + ROW_GAP, 0]
    all.push(moved(family, x, y))
    x += family.width + ROW_GAP
    row = Math.max(row, family.height)
  }
  return { ...sizeOf(all), families: all }
}

/** Lays out one family, with its top left corner at the origin. */
function sizedFamily(family: NodeFamily, measure: (text: string) => number, nameWidth: number): PlacedFamily {
  const { members, title } = family
  const style = members.length <= MAX_NAMES ? 'names' : members.length <= MAX_TILES ? 'tiles' : 'dots'
  const look = style === 'names' ? NAME : style === 'tiles' ? TILE : DOT
  const { height, gap, around } = look
  const textOf = ({ name, short }: FamilyMember): string => (style === 'names' ? name : style === 'tiles' ? short : '')
  const width = style === 'names' ? nameWidth : widthFor(members.map(textOf), look, measure)
  const columns = style === 'names' ? 1 : Math.ceil(Math.sqrt((members.length * 1.6 * (height + gap)) / (width + gap)))
  const [left, top] = style === 'names' ? [0, 0] : [PAD, title === undefined ? PAD : TITLE]
  const nodes = members.map((member, i) => ({
    member,
    text: cut(textOf(member), width - around, measure),
    x: left + (i % columns) * (width + gap),
    y: top + Math.floor(i / columns) * (height + gap),
    width,
    height,
  }))
  const rows = Math.ceil(members.length / columns)
  const inner = { width: Math.min(columns, members.length) * (width + gap) - gap, height: rows * (height + gap) - gap }
  const box = style === 'names' ? inner : { width: Math.max(inner.width, measure(title ?? '') + 50) + 2 * PAD, height: inner.height + top + PAD } // prettier-ignore
  return { family, style, nodes, x: 0, y: 0, ...box }
}

function widthFor(texts: readonly string[], { min, max, around }: typeof NAME, measure: (text: string) => number): number {
  return Math.ceil(Math.min(max, Math.max(min, ...texts.map((text) => measure(text) + around))))
}

/** Removes the middle of a text that is too wide, because the names of replicas differ at their ends. */
function cut(text: string, room: number, measure: (text: string) => number): string {
  if (measure(text) <= room) return text
  const letters = Array.from(new Intl.Segmenter().segment(text), ({ segment }) => segment)
  const shown = (): string => letters.toSpliced(Math.ceil(letters.length / 2), 0, '…').join('')
  while (letters.length > 1 && measure(shown()) > room) letters.splice(letters.length >> 1, 1)
  return shown()
}

function moved(family: PlacedFamily, x: number, y: number): PlacedFamily {
  return { ...family, x: family.x + x, y: family.y + y, nodes: family.nodes.map((node) => ({ ...node, x: node.x + x, y: node.y + y })) }
}

/** An edge of the layout graph: items flow from one family to another. */
export interface Flow {
  readonly from: string
  readonly to: string
}

/**
 * Returns one edge for each pair of families that exchange items. It points in the direction of the streams with the
 * most items, so that families with the same role line up. Edges in `before` are kept, so that no node moves when a
 * stream pauses or reverses.
 */
export function flowsOf(families: readonly NodeFamily[], conduits: readonly Conduit[], before: readonly Flow[]): readonly Flow[] {
  const homes = new Map(families.flatMap(({ id, members }) => members.map(({ node }) => [node.peerId, id] as const)))
  const sums = new Map<string, Flow & { items: number }>()
  for (const { from, to, items } of conduits.flatMap(({ edges, total }) => edges.map((edge) => ({ ...edge, items: total?.items ?? 0 })))) {
    const [a, b] = [homes.get(from), homes.get(to)]
    if (a === undefined || b === undefined || a === b) continue
    const [first, second] = a < b ? [a, b] : [b, a]
    const sum = sums.get(`${first}\n${second}`) ?? { from: first, to: second, items: 0 }
    sum.items += (a < b ? 1 : -1) * (items + 1)
    sums.set(`${first}\n${second}`, sum)
  }
  const there = new Set(families.map(({ id }) => id))
  const known = before.filter(({ from, to }) => there.has(from) && there.has(to))
  for (const { from, to } of known) sums.delete(from < to ? `${from}\n${to}` : `${to}\n${from}`)
  return [...known, ...Array.from(sums.values(), ({ from, to, items }) => (items >= 0 ? { from, to } : { from: to, to: from }))]
}

const DIRECTIONS: Readonly<Record<string, readonly [x: number, y: number]>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
}

/** Returns the nearest node in the direction of an arrow key, preferring nodes straight ahead. */
export function nextNode({ families }: Layout, from: string, key: string): string | undefined {
  const direction = DIRECTIONS[key]
  const all = families.flatMap(({ nodes }) => nodes)
  const start = all.find(({ member }) => member.node.peerId === from)
  if (direction === undefined || start === undefined) return undefined
  const [dx, dy] = direction
  const found = all.map((node) => {
    const [x, y] = [node.x + node.width / 2 - start.x - start.width / 2, node.y + node.height / 2 - start.y - start.height / 2]
    const [ahead, aside] = [x * dx + y * dy, Math.abs(x * dy + y * dx)]
    return { node, cost: ahead > 1 ? ahead + 3 * aside : Number.POSITIVE_INFINITY }
  })
  const nearest = found.reduce((a, b) => (b.cost < a.cost ? b : a))
  return nearest.cost === Number.POSITIVE_INFINITY ? undefined : nearest.node.member.node.peerId
}
