import { shortId } from '@mosaik/core'
import type { GroupId, Logger } from '@mosaik/core'
import type { GroupLabel } from './bond/types.ts'

/**
 * What logs and errors call a group: `collection invoices`, `group orders`, or `group 1a2b3c4d5e` if it has no name. A name that is only
 * the machine's (`isOwnName` is false) is followed by the id, since many groups can run one kind of machine.
 */
export function groupTitle(groupId: GroupId, { name, kind }: GroupLabel, isOwnName: boolean): string {
  const noun = kind === 'group' ? 'group' : 'collection'
  if (name === undefined) return `${noun} ${shortId(groupId)}`
  return isOwnName ? `${noun} ${name}` : `${noun} ${name} (${shortId(groupId)})`
}

/** Starts every line with `title`. The title is passed as a value, so a `%` in a name is not a placeholder. */
export function titledLogger(logger: Logger, title: string): Logger {
  const line =
    (level: 'debug' | 'info' | 'warn' | 'error') =>
    (text: unknown, ...values: unknown[]): void =>
      logger[level](`%s: ${String(text)}`, title, ...values)
  return { debug: line('debug'), info: line('info'), warn: line('warn'), error: line('error') }
}
