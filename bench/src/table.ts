import type { NatsServer } from './nats-server.ts'

export interface Settings {
  readonly runs: number
  readonly ms: number
  /** Only tables whose title contains this text are measured. */
  readonly only: string
  /** In the tables that measure the built package, only rows whose name or section contains this text are measured. */
  readonly rows: string
}

/** The result of one benchmark. */
export interface Table {
  readonly title: string
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
  readonly note?: string
}

export interface Bench {
  readonly title: string
  /** Whether it builds the package and measures that, even when the other tables measure the sources. */
  readonly isBuilt?: boolean
  /** The commands of the servers whose versions are printed below the table. */
  readonly servers?: readonly string[]
  run(settings: Settings, nats: NatsServer | undefined): Promise<Table>
}

export function markdown({ title, head, rows, note }: Table): string {
  const parts = [grid(head, rows)]
  if (note !== undefined) parts.push(`${note}\n`)
  return `### ${title}\n\n${parts.join('\n')}\n`
}

export function grid(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`
  return `${line(head)}${line(head.map(() => '---'))}${rows.map(line).join('')}`
}

export const progress = (text: string): void => void process.stderr.write(`${text}\n`)

/** Reports a failed measurement and sets the exit code to 1. The other measurements continue. */
export function failed(error: unknown): void {
  process.exitCode = 1
  progress(`  FAILED: ${error instanceof Error ? error.message : String(error)}`)
}
