import { figure } from '../stats.ts'
import type { Table } from '../table.ts'
import type { Figure, Suite } from './sheet.ts'

export const MAX_GROWTH: number = 3
/** Marks a row whose operation has to look at everything, as the manual says. */
const SCANS = '(scans)'
const SHOWN_STALL_MS = 50
const HEAD = ['operation', 'µs at N', 'µs at 10 N', 'growth', '÷ baseline at 10 N', 'stall, ms', 'peak, MiB']

/** One operation at both sizes. */
export interface Row {
  readonly name: string
  readonly small: Figure | undefined
  readonly large: Figure | undefined
  /** The cost of a unit at 10 N, divided by that at N. NaN if a measurement has failed. */
  readonly growth: number
  readonly error: string | undefined
}

export function rowsOf(atN: readonly Figure[], at10N: readonly Figure[]): Row[] {
  const names = new Set([...atN, ...at10N].map(({ name }) => name))
  return Array.from(names, (name) => {
    const small = atN.find((each) => each.name === name)
    const large = at10N.find((each) => each.name === name)
    return { name, small, large, growth: (large?.us ?? NaN) / (small?.us ?? NaN), error: small?.error ?? large?.error }
  })
}

export function isGrowing({ name, growth }: Row): boolean {
  return growth > MAX_GROWTH && !name.includes(SCANS)
}

export function tableOf({ name, n, of }: Suite, rows: readonly Row[]): Table {
  return { title: `${name}: N = ${n} ${of}`, head: HEAD, rows: rows.map(cellsOf) }
}

function cellsOf(row: Row): string[] {
  const { name, small, large, growth, error } = row
  const { us = NaN, baseline, baselineUs = NaN, stallMs = 0, peakMib = NaN } = large ?? {}
  return [
    error === undefined ? name : `${name} FAILED: ${error}`,
    figure(small?.us ?? NaN),
    figure(us),
    isGrowing(row) ? `**${figure(growth)}**` : figure(growth),
    baseline === undefined ? '' : `${figure(us / baselineUs)} × ${baseline}`,
    stallMs < SHOWN_STALL_MS ? '' : figure(stallMs),
    figure(peakMib),
  ]
}
