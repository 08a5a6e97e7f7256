import { InvalidArgumentError } from 'commander'
import type { Command, Option } from 'commander'
import { nearest } from './nearest.ts'

export type Environment = Readonly<Record<string, string | undefined>>

/** Flags that programs share are also read from `MOSAIK_<NAME>`; a program's own variable wins. */
const SHARED: ReadonlySet<string> = new Set([
  'network-id',
  'secret',
  'peers',
  'relays',
  'announce',
  'listen',
  'no-relay',
  'zero-config',
  'context',
])

/** Variables that the library reads by itself. They have no flag. */
export const LIBRARY_VARIABLES: readonly string[] = ['MOSAIK_QUORUM', 'MOSAIK_MACHINE_DIR']

/** @param program like `mosaik-bootstrap`, for `MOSAIK_BOOTSTRAP_<NAME>` */
export function variablesOf(program: string, option: Option): readonly string[] {
  const name = option.long?.slice(2) ?? ''
  const own = ownVariable(program, name)
  return SHARED.has(name) ? [own, inCapitals(`mosaik-${name}`)] : [own]
}

/** Reads the environment for what the command line left open. */
export function fillFromEnvironment(program: string, command: Command, env: Environment): void {
  for (const option of command.options) {
    if (option.long === '--version' && command.version() !== undefined) continue
    const attribute = option.attributeName()
    if (command.getOptionValueSource(attribute) === 'cli') continue
    const variable = variablesOf(program, option).find((name) => (env[name] ?? '') !== '')
    if (variable === undefined) continue
    const text = env[variable] ?? ''
    try {
      command.setOptionValueWithSource(attribute, fromText(option, text), 'env')
    } catch (error) {
      command.error(`error: ${variable} is '${text}'. ${error instanceof Error ? error.message : ''}`)
    }
  }
}

/**
 * Lines about variables that look as if they were meant for this program and that it does not read: misspelt, without the program's name, or
 * unknown.
 *
 * @param known all that it reads, in any of its roles
 */
export function strayVariables(program: string, known: ReadonlySet<string>, env: Environment): readonly string[] {
  const own = ownVariable(program, '')
  return Object.keys(env).flatMap((name) => {
    const written = name.toUpperCase()
    if (known.has(name) || !written.startsWith('MOSAIK_') || (env[name] ?? '') === '') return []
    const meant = [written, written.replace('MOSAIK_', own)].find((each) => known.has(each)) ?? nearest(written, known)
    if (meant !== undefined) return [`${name} is not read; did you mean ${meant}?`]
    return written.startsWith(own) ? [`${name} is not read; --help lists the variables`] : []
  })
}

function fromText(option: Option, text: string): unknown {
  if (option.parseArg !== undefined) return option.parseArg(text, option.defaultValue as never)
  if (option.required || option.optional) return text
  if (!['0', '1', 'true', 'false'].includes(text)) throw new InvalidArgumentError('Give true or false.')
  const on = text === '1' || text === 'true'
  return option.negate ? !on : on
}

function ownVariable(program: string, flag: string): string {
  return inCapitals(`mosaik-${program.replace(/^mosaik-/, '')}-${flag}`)
}

function inCapitals(name: string): string {
  return name.toUpperCase().replaceAll('-', '_')
}
