import type { Family, Series } from './series.ts'

/** Renders the Prometheus text format, version 0.0.4. Families and series appear in the order of their first use. */
export function prometheusText(families: ReadonlyMap<string, Family>): string {
  const lines: string[] = []
  for (const family of families.values()) {
    const { name, kind, help } = family
    if (help !== undefined) lines.push(`# HELP ${name} ${help.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}`)
    lines.push(`# TYPE ${name} ${kind}`)
    for (const series of family.series.values()) {
      if (kind === 'histogram') lines.push(...bucketLines(series, numberText), ...totalLines(series))
      else lines.push(sampleLine(name, series.labels, series.value))
    }
  }
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`
}

/**
 * Renders OpenMetrics 1.0, in a form that also passes `promtool check metrics`. That tool parses only the older
 * Prometheus format 0.0.4.
 *
 * OpenMetrics normally declares a counter as `x`, but names its samples `x_total`. promtool would treat these as two
 * metrics, and find no help text for `x_total`. Info series have the same problem. So the output makes two adjustments:
 * - A counter is declared as `x_total` and has no TYPE line, which both formats allow.
 * - An info series is written as a gauge.
 */
export function openMetricsText(families: ReadonlyMap<string, Family>): string {
  const lines: string[] = []
  for (const family of families.values()) {
    const { kind, help } = family
    const name = openMetricsName(family, families)
    if (help !== undefined) lines.push(`# HELP ${name} ${escape(help)}`)
    if (kind !== 'counter') lines.push(`# TYPE ${name} ${kind}`)
    for (const series of family.series.values()) {
      if (kind === 'histogram') lines.push(...bucketLines(series, canonicalBound), ...(isSumMonotonic(series) ? totalLines(series) : []))
      else lines.push(sampleLine(name, series.labels, series.value))
    }
  }
  return `${[...lines, '# EOF'].join('\n')}\n`
}

/** Escapes a label value, or a help text of OpenMetrics. */
export function escape(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}

/**
 * Appends `_total` to a counter's name, unless it already ends in `_total` or another family has the resulting name.
 */
function openMetricsName({ name, kind }: Family, families: ReadonlyMap<string, Family>): string {
  return kind !== 'counter' || name.endsWith('_total') || families.has(`${name}_total`) ? name : `${name}_total`
}

/**
 * Returns true if the histogram's sum can only grow, because it records no negative values.
 *
 * Only such a histogram may have the `_sum` and `_count` samples in OpenMetrics. The format forbids `_sum` for any
 * other histogram, and allows `_count` only together with `_sum`.
 */
function isSumMonotonic({ family, sum }: Series): boolean {
  return sum >= 0 && (family.buckets[0] ?? 0) >= 0
}

function bucketLines({ family, labels, counts }: Series, boundText: (bound: number) => string): string[] {
  const prefix = labels === '' ? '' : `${labels},`
  let below = 0
  return [...family.buckets, Number.POSITIVE_INFINITY].map((bound, i) => {
    below += counts[i] as number
    return sampleLine(`${family.name}_bucket`, `${prefix}le="${boundText(bound)}"`, below)
  })
}

function totalLines({ family, labels, sum, value }: Series): string[] {
  return [sampleLine(`${family.name}_sum`, labels, sum), sampleLine(`${family.name}_count`, labels, value)]
}

function sampleLine(name: string, labels: string, value: number): string {
  return `${name}${labels === '' ? '' : `{${labels}}`} ${numberText(value)}`
}

/** Formats a bucket bound as OpenMetrics requires: 1 becomes `1.0`. */
function canonicalBound(bound: number): string {
  return numberText(bound).replace(/^-?\d+$/, '$&.0')
}

function numberText(value: number): string {
  if (Number.isFinite(value)) return String(value)
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf'
}
