import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { API, SignatureKind, SymbolFlags } from 'typescript/unstable/sync'
import type { Checker, Symbol as Name, Type } from 'typescript/unstable/sync'

const HEAD = `/**
 * Written by \`tools/released/main.ts\`: every name that can be imported, and every option, method and property behind it, as released.
 * This compiles as long as all of them are there, and no type that callers write has gained a required field.
 */
// oxlint-disable typescript/no-explicit-any
type Keys<T> = T extends unknown ? keyof T : never
/** Compiles if T, or one of its union members, has the keys K. */
type Has<T, K extends Keys<T>> = K
/** The type of the option K. */
type At<T, K> = T extends unknown ? (K extends keyof T ? NonNullable<T[K]> : never) : never
/** Compiles if V is assignable to T. */
type Takes<T, V extends T> = V
/** T with only the fields K. It is a value of T unless another field is required. */
type Only<T, K> = T extends object ? Pick<T, K & keyof T> : T
`

/** Types that callers write: options, and interfaces that they implement. None of them may gain a required field. */
const WRITTEN_ENDING = /(?:Builder|Condition|Defaults|Limits|Machine|Options?|Policy|Range|Rules)$/
const WRITTEN: ReadonlySet<string> = new Set([
  'Advertisement', 'ByteStream', 'Clock', 'Codec', 'CollateralSource', 'CommandLine', 'Datum', 'Disk', 'DiskFault', 'DiskFile', 'DiskLock', 'Endpoint',
  'Gossip', 'GossipTopic', 'HostAndPort', 'Http', 'HttpAnswer', 'LogRig', 'LogStore', 'Logger', 'MachineProfile', 'Metrics', 'NewSnapshot', 'Opened', 'Prng',
  'Program', 'ProgramCommand', 'ProgramLine', 'QuoteProvider', 'Rendezvous', 'RendezvousSession', 'RendezvousTable', 'Rig', 'SetLike',
  'SnapshotReceiver', 'SnapshotSource', 'StoredSnapshot', 'SuiteRunner', 'Ticket', 'TicketValidator', 'TsmFiles',
]) // prettier-ignore

interface EntryPoint {
  /** The name to import, such as `@mosaik/core/jwt`. */
  readonly name: string
  readonly source: string
}

/** Returns the entry points of the published packages. */
function entryPointsOf(root: string): readonly EntryPoint[] {
  return globSync('packages/*/package.json', { cwd: root })
    .toSorted()
    .flatMap((path) => {
      const about = JSON.parse(readFileSync(join(root, path), 'utf8')) as {
        readonly name: string
        readonly private?: boolean
        readonly exports?: Readonly<Record<string, string | Readonly<Record<string, string>>>>
      }
      if (about.private === true) return []
      return Object.entries(about.exports ?? {}).flatMap(([entryPoint, to]) =>
        typeof to === 'string' || entryPoint === './internal'
          ? []
          : [{ name: about.name + entryPoint.slice(1), source: join(root, path, '..', to['@mosaik/source'] ?? '') }],
      )
    })
}

/** Returns the text of a file that compiles only as long as every current export of the sources below `root` exists. */
export function typesOf(root: string): string {
  const entryPoints = entryPointsOf(root)
  const config = join(root, 'tsconfig.released.json')
  const paths = Object.fromEntries(entryPoints.map(({ name, source }) => [name, [source]]))
  writeFileSync(
    config,
    JSON.stringify({
      extends: './tsconfig.base.json',
      compilerOptions: { noEmit: true, paths },
      files: entryPoints.map(({ source }) => source),
    }),
  )
  const api = new API({ cwd: root })
  try {
    const [project] = api.updateSnapshot({ openProjects: [config] }).getProjects()
    const { checker, program } = project!
    const listed = new Set<Name>()
    const parts = entryPoints.map(({ name, source }) => {
      const module = checker.getSymbolAtLocation(program.getSourceFile(source)!)!
      return partOf(checker, name, module, listed)
    })
    return [HEAD, ...entryPoints.map(({ name }) => `import type * as ${aliasOf(name)} from '${name}'\n`), ...parts].join('')
  } finally {
    api.close()
    rmSync(config)
  }
}

/** Returns an identifier for an entry point: `core_jwt` for `@mosaik/core/jwt`. */
function aliasOf(entryPoint: string): string {
  return entryPoint.replace('@mosaik/', '').replaceAll(/\W/g, '_')
}

function partOf(checker: Checker, entryPoint: string, module: Name, listed: Set<Name>): string {
  const alias = aliasOf(entryPoint)
  const [values, plain, members]: [string[], string[], string[]] = [[], [], []]
  for (const exported of checker.getExportsOfModule(module).toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const name = `${alias}.${exported.name}`
    const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported
    if (symbol.flags & SymbolFlags.Value) values.push(`typeof ${name}`)
    if (symbol.flags & SymbolFlags.Function && !listed.has(symbol)) members.push(...parametersOf(checker, name, symbol))
    if (symbol.flags & SymbolFlags.Function) listed.add(symbol)
    if (!(symbol.flags & SymbolFlags.Type)) continue
    const type = checker.getDeclaredTypeOfSymbol(symbol)
    const applied = name + argumentsOf(type, symbol)
    const has = listed.has(symbol) ? [] : checksOf(checker, applied, type)
    listed.add(symbol)
    if (has.length === 0) plain.push(applied)
    else members.push(...has)
  }
  return `\n// prettier-ignore\nexport type ${alias}_ = [\n${lines([...values, ...plain])}${members.map((line) => `  ${line},\n`).join('')}]\n`
}

function argumentsOf(type: Type, symbol: Name): string {
  const isAlias = type.getAliasSymbol()?.id === symbol.id
  const count = type.isClassOrInterface() ? type.getLocalTypeParameters().length : isAlias ? type.getAliasTypeArguments().length : 0
  return count === 0 ? '' : `<${Array(count).fill('any').join(', ')}>`
}

/** Returns type-level checks for the members of a type, including one level of nested options. */
function checksOf(checker: Checker, name: string, type: Type, isNested = false): readonly string[] {
  const alternatives = type.isUnionType() ? type.getTypes() : [type]
  const literals = alternatives.filter((one) => one.isStringLiteralType()).map(({ value }) => `'${String(value)}'`)
  const symbols = alternatives.filter((one) => one.isObjectType()).flatMap((one) => checker.getPropertiesOfType(one))
  const properties = new Map(symbols.filter(isOurs).map((property) => [property.name, property]))
  const checks: string[] = []
  if (literals.length > 1) checks.push(`Takes<${name}, ${literals.toSorted().join(' | ')}>`)
  if (properties.size > 0)
    checks.push(
      `Has<${name}, ${[...properties.keys()]
        .toSorted()
        .map((key) => `'${key}'`)
        .join(' | ')}>`,
    )
  if (properties.size > 0 && isWritten(name)) {
    const required = new Set(symbols.filter(({ flags }) => !(flags & SymbolFlags.Optional)).map(keyOf))
    checks.push(`Takes<${name}, Only<${name}, ${[...required].toSorted().join(' | ') || 'never'}>>`)
  }
  if (isNested) return checks
  for (const [key, property] of properties) {
    const held = checker.getTypeOfSymbol(property)
    if (held !== undefined && isPlain(held)) checks.push(...checksOf(checker, `At<${name}, '${key}'>`, held, true))
  }
  return checks
}

/** Whether callers write values of this type, or of the type around it. Handles, events and reports come from the library and may grow. */
function isWritten(name: string): boolean {
  const [, own = ''] = /\.(\w+)/.exec(name) ?? []
  return name.includes('Parameters<') || WRITTEN_ENDING.test(own) || WRITTEN.has(own)
}

/** Returns checks for those parameters of a function whose types are anonymous. */
function parametersOf(checker: Checker, name: string, symbol: Name): readonly string[] {
  const type = checker.getTypeOfSymbol(symbol)
  const [signature, ...overloads] = type === undefined ? [] : checker.getSignaturesOfType(type, SignatureKind.Call)
  if (signature === undefined || overloads.length > 0) return []
  return signature.getParameters().flatMap((parameter, i) => {
    const given = checker.getTypeOfSymbol(parameter)
    return given !== undefined && isPlain(given) ? checksOf(checker, `NonNullable<Parameters<typeof ${name}>[${i}]>`, given, true) : []
  })
}

/** Returns a property's key as a type. The checker's name for `Symbol.iterator` has the form `__@iterator@12`. */
function keyOf({ name }: Name): string {
  const [, symbol] = /^__@(\w+)@/.exec(name) ?? []
  return symbol === undefined ? `'${name}'` : `typeof Symbol.${symbol}`
}

/** Whether a type is anonymous, as nested options and unions of literals are. */
function isPlain(type: Type): boolean {
  const alternatives = type.isUnionType() ? type.getTypes() : [type]
  return alternatives.every((one) => one.getAliasSymbol() === undefined && (!one.isObjectType() || one.getSymbol()?.name === '__type'))
}

/** Whether Mosaik declares this property. The methods of strings and arrays, for example, are not Mosaik's. */
function isOurs({ name, declarations }: Name): boolean {
  return !name.startsWith('__') && declarations.every(({ path }) => !path.includes('node_modules') && !path.startsWith('bundled:'))
}

/** Joins the items, with as many on each line as fit. */
function lines(items: readonly string[]): string {
  let text = ''
  let line = ' '
  for (const item of items) {
    if (line.length + item.length > 150) [text, line] = [`${text}${line}\n`, ' ']
    line += ` ${item},`
  }
  return line === ' ' ? text : `${text}${line}\n`
}
