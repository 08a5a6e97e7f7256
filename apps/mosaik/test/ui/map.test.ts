import { uniqueId } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { inlineText, pretty } from '../../page/json.ts'
import { conduitsOf } from '../../page/map/conduits.ts'
import { familiesOf } from '../../page/map/families.ts'
import { type Flow, flowsOf, type Layout, layoutOf, nextNode } from '../../page/map/layout.ts'
import { drawingOf, linesOf } from '../../page/map/lines.ts'
import { buildOverview } from '../../src/monitor/overview.ts'
import { isCut } from '../../src/ui/display.ts'
import { pageStateOf } from '../../src/ui/page-state.ts'
import { createTrends } from '../../src/ui/trends.ts'
import { channel, NOW, peer, observedNode, stream, traffic } from '../reports.ts'

type Sends = Readonly<Record<string, readonly string[]>>

/** Builds the page state for nodes with these labels. `sends` defines which nodes send `ticks` to which. */
function pageWith(labels: readonly string[], sends: Sends = {}) {
  const nodes = labels.map((label) => {
    const peers = (sends[label] ?? []).map((to) => channel(to, { total: traffic(10), rate: traffic(2, to === 'slow' ? 1 : 0) }))
    return observedNode(label, peers.length === 0 ? {} : { streams: [stream('ticks', 'producer', { peers })] })
  })
  const setting = { network: 'test', canWrite: false, now: NOW, trends: createTrends() }
  return pageStateOf(buildOverview(uniqueId('test'), NOW, nodes), setting)
}

function mapOf(labels: readonly string[], sends: Sends = {}, before: readonly Flow[] = []): Layout & { readonly flows: readonly Flow[] } {
  const page = pageWith(labels, sends)
  const families = familiesOf(page.nodes, conduitsOf(page))
  const flows = flowsOf(families, conduitsOf(page), before)
  return { ...layoutOf(families, flows, (text) => 7 * text.length, 800), flows }
}

const numbered = (name: string, count: number): readonly string[] => Array.from({ length: count }, (_, i) => `${name}-${i + 1}`)
const placeOf = ({ families }: Layout, name: string) => families.flatMap(({ nodes }) => nodes).find(({ member }) => member.name === name)

describe('families', () => {
  const shapeOf = (labels: readonly string[], sends?: Sends) => {
    const page = pageWith(labels, sends)
    return familiesOf(page.nodes, conduitsOf(page)).map(({ title, members }) => [
      title,
      members.map(({ name, short }) => `${name}|${short}`),
    ])
  }

  it('are nodes of one program, without the host that all have', () => {
    expect(shapeOf(['web-1@rack', 'web-2@rack', 'db@rack'])).toEqual([
      [undefined, ['db|db']],
      ['web', ['web-1|1', 'web-2|2']],
    ])
    expect(shapeOf(['web@ann', 'web@bob'])).toEqual([['web', ['web@ann|ann', 'web@bob|bob']]])
  })

  it('also combine many single nodes with the same streams', () => {
    const cities = ['berlin', 'cairo', 'delhi', 'lima', 'oslo', 'paris']
    const all = shapeOf([...cities, 'hub'], Object.fromEntries(cities.map((city) => [city, ['hub']])))
    expect(all.map(([, members]) => members?.length)).toEqual([1, 6])
  })
})

describe('the map', () => {
  it('flows from left to right, with nodes without streams below', () => {
    const map = mapOf(['feed', 'book', 'desk', 'spare'], { feed: ['book'], book: ['desk'] })
    const [feed, book, context, spare] = ['feed', 'book', 'desk', 'spare'].map((name) => placeOf(map, name)!)
    expect(feed!.x + feed!.width).toBeLessThan(book!.x)
    expect(book!.x + book!.width).toBeLessThan(context!.x)
    expect(spare!.y).toBeGreaterThan(Math.max(feed!.y, book!.y, context!.y))
  })

  it('moves no node when the leader changes or traffic stops', () => {
    const labels = ['feed', ...numbered('book', 3), 'desk']
    const before = mapOf(labels, { feed: ['book-1'], 'book-1': ['desk'] })
    const places = (map: Layout) => labels.map((name) => placeOf(map, name)).map((node) => [node?.x, node?.y])
    expect(places(mapOf(labels, { feed: ['book-3'], 'book-3': ['desk'] }, before.flows))).toEqual(places(before))
    expect(places(mapOf(labels, {}, before.flows))).toEqual(places(before))
  })

  it.each([8, 100, 1_000])('has room for %d nodes of a family, and none on top of another', (count) => {
    const { families, width, height } = mapOf(numbered('sensor', count))
    const boxes = families.flatMap(({ nodes }) => nodes)
    expect(new Set(boxes.map(({ x, y }) => `${x} ${y}`)).size).toBe(count)
    expect(Math.max(width, height)).toBeLessThan(900)
    expect(boxes.every((box) => box.x >= 0 && box.x + box.width <= width && box.y + box.height <= height)).toBe(true)
  })

  it('draws one line between two boxes, with lines that lose items on top', () => {
    const labels = [...numbered('sensor', 20), 'hub', 'slow']
    const sends = Object.fromEntries(numbered('sensor', 20).map((name) => [name, ['hub', 'slow']]))
    const lines = linesOf(mapOf(labels, sends), conduitsOf(pageWith(labels, sends)))
    expect(lines.map(({ items, dropped }) => [items, dropped])).toEqual([[40, 0], [40, 20]]) // prettier-ignore
    expect(lines[1]?.conduits).toEqual([{ kind: 'stream', id: uniqueId('ticks'), items: 40, dropped: 20 }])
  })

  it('is walked with arrow keys', () => {
    const map = mapOf(['feed', ...numbered('book', 3)], { feed: ['book-2'] })
    const walk = (...keys: readonly string[]) => keys.reduce((at, key) => nextNode(map, at, key) ?? at, peer('feed') as string)
    expect(walk('ArrowRight', 'ArrowDown')).toBe(peer('book-3'))
    expect(walk('ArrowRight', 'ArrowUp', 'ArrowUp', 'ArrowLeft')).toBe(peer('feed'))
    expect(nextNode(map, peer('feed'), 'Enter')).toBeUndefined()
  })
})

describe('values', () => {
  it.each([
    ['"a <b>text</b>"', 'a <b>text</b>', 'a <b>text</b>'],
    [
      '{"base":{"$bigint":"-331"},"of":["x",1]}',
      '{ base: -331n, of: ["x", 1] }',
      '{\n  "base": {\n    "$bigint": "-331"\n  },\n  "of": [\n    "x",\n    1\n  ]\n}',
    ],
    ['{"$date":"2026-01-31T12:00:00.000Z"}', '2026-01-31T12:00:00.000Z', '{\n  "$date": "2026-01-31T12:00:00.000Z"\n}'],
    ['["cut…', '["cut…', '["cut…'],
  ])('%s can be read and edited', (json, read, edited) => {
    expect([inlineText(json), pretty(json)]).toEqual([read, edited])
    expect(isCut(json)).toBe(json === '["cut…')
  })
})

it('every arrow of a pub/sub ends at its node, also the one to the node itself, and stays within the margin', () => {
  const labels = Array.from({ length: 8 }, (_, i) => `web-${i}`)
  const sends = Object.fromEntries(labels.map((label) => [label, labels]))
  const lines = linesOf(mapOf(labels, sends), conduitsOf(pageWith(labels, sends)))
  expect(lines).toHaveLength(64)
  for (const line of lines) {
    const { head, path } = drawingOf(line)
    const [[x, y], [x0, , x1, , x2, , x3]] = [head, path].map((text) => text.match(/-?[\d.]+/g)!.map(Number))
    expect([line.to.x, line.to.x + line.to.width]).toContain(x)
    expect(Math.abs(y - line.to.y - line.to.height / 2)).toBeLessThan(line.to.height / 2)
    expect(Math.abs((x0 + 3 * x1 + 3 * x2 + x3) / 8 - x)).toBeLessThan(34)
  }
})

it('a long name keeps its end, which tells replicas apart', () => {
  const { families } = mapOf(['customer-portal-backend-7d9f8c6b5d-x7k2p'])
  expect(families[0]?.nodes[0]?.text).toMatch(/^customer.*….*-x7k2p$/)
})
