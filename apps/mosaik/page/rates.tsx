import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import type { Sample } from '../src/ui/types.ts'
import { formatCount } from '../src/terminal/units.ts'
import { useFetch } from './live.ts'

const HEIGHT = 150
/** Time span of the chart, in seconds. It grows from `least` to `most` as samples accumulate. */
const SPAN_S = { least: 120, most: 600 }
const TIME = new Intl.DateTimeFormat([], { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })
/** Interval at which the chart fetches new samples, ms. The server does not sample more often. */
const EVERY_MS = 2_000

/** Charts the items per second over the last ten minutes, with lost items in red. */
export function Rates({ path, now }: { readonly path: string; readonly now: number }): VNode {
  const place = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | undefined>(undefined)
  const samples = useFetch<readonly Sample[]>(path, Math.floor(now / EVERY_MS))
  useEffect(() => {
    const at = place.current
    if (at === null) return undefined
    const drawn = new uPlot(optionsFor(at), [[], [], []], at)
    plot.current = drawn
    const observer = new ResizeObserver(() => drawn.setSize({ width: at.clientWidth, height: HEIGHT }))
    observer.observe(at)
    return () => {
      observer.disconnect()
      drawn.destroy()
    }
  }, [])
  useEffect(() => {
    if (samples === undefined || plot.current === undefined) return
    plot.current.setData([
      samples.map(({ at }) => at / 1_000),
      samples.map(({ items }) => items),
      samples.map(({ dropped }) => dropped || null),
    ])
  }, [samples])
  return <div class="rates" ref={place} />
}

function spanOf(min: number, max: number): [number, number] {
  return [max - Math.min(SPAN_S.most, Math.max(SPAN_S.least, max - min)), max]
}

function optionsFor(at: HTMLElement): uPlot.Options {
  // A canvas cannot use CSS variables, and the colour scheme can change, so each colour is resolved when it is drawn.
  const colour = (name: string) => () => {
    at.style.color = `var(--${name})`
    return getComputedStyle(at).color
  }
  const axis = { stroke: colour('muted'), font: '11px system-ui', ticks: { show: false }, gap: 6 }
  return {
    width: at.clientWidth,
    height: HEIGHT,
    padding: [8, 12, 0, 0],
    legend: { show: false },
    cursor: { y: false, points: { size: 6 } },
    scales: {
      x: { range: (_, min, max) => spanOf(min ?? Date.now() / 1_000, max ?? Date.now() / 1_000) },
      y: { range: (_, _min, max) => [0, Math.max(1, (max ?? 0) * 1.1)] },
    },
    axes: [
      {
        ...axis,
        grid: { show: false },
        size: 24,
        space: 90,
        incrs: [60, 120, 300, 600],
        values: (_, ticks) => ticks.map((tick) => TIME.format(tick * 1_000)),
      },
      {
        ...axis,
        grid: { stroke: colour('line'), width: 1 },
        size: 48,
        space: 36,
        values: (_, ticks) => ticks.map((tick) => formatCount(tick)),
      },
    ],
    series: [
      {},
      { label: 'items/s', stroke: colour('accent'), fill: colour('accent-faint'), width: 1.5, points: { show: false } },
      // A sample between two gaps has no line, so each one also gets a dot.
      { label: 'lost/s', stroke: colour('bad'), width: 1.5, points: { show: true, size: 5, fill: colour('bad') } },
    ],
  }
}
