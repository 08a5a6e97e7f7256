import type { Cursor } from './types.ts'

/** How an operator names a log entry. Its text is `LINEAGE-TERM-INDEX`. */
export interface EntryName extends Cursor {
  readonly lineage: string
}

export function formatEntryName({ lineage, term, index }: EntryName): string {
  return `${lineage}-${term}-${index}`
}

export function parseEntryName(text: string): EntryName | undefined {
  const [, lineage, term, index] = /^([\da-f]{64})-(\d{1,15})-(\d{1,15})$/.exec(text.trim()) ?? []
  return lineage === undefined ? undefined : { lineage, term: Number(term), index: Number(index) }
}
