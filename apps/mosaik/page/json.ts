/**
 * Formats values for the page. They arrive as JSON, in which tagged objects such as `{"$bigint": "7"}` stand for types
 * that JSON lacks. A truncated value is not JSON, and is returned unchanged.
 */
import { displayOf, isCut } from '../src/ui/display.ts'

/** Formats a value on one line. */
export function inlineText(json: string): string {
  return isCut(json) ? json : displayOf(JSON.parse(json))
}

/** Formats a value for reading: a text with its line breaks, and a list or an object as indented JSON. */
export function pretty(json: string): string {
  if (isCut(json)) return json
  const value: unknown = JSON.parse(json)
  if (typeof value === 'string' && value.includes('\n')) return value
  return typeof value === 'object' ? JSON.stringify(value, null, 2) : displayOf(value)
}
