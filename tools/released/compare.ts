/**
 * Finds the changes of declarations that break programs. The compiler's assignability cannot: it accepts a lost optional
 * parameter or field and a method's narrowed parameter, and it refuses a new member of a handle that programs pass back.
 */
import { join } from 'node:path'
import type { Node, ParameterDeclaration, TypeParameterDeclaration } from 'typescript/ast'
import { createFileSystemLayer } from 'typescript/fs'
import { API, NodeBuilderFlags, ObjectFlags, SignatureKind, SymbolFlags, TypeFlags } from 'typescript/sync'
import type { Checker, Signature, Symbol as Name, Type, TypeReference } from 'typescript/sync'

/** Types that programs pass to the library, but that only the library creates. They may gain required members. */
const HANDLES: ReadonlySet<string> = new Set([
  'CallError', 'CallSite', 'CallTrace', 'CallTraffic', 'CallerBase', 'Change', 'Collection', 'CollectionDefinition',
  'CollectionDescription', 'CollectionGroup', 'Collections', 'Committed', 'Coverage', 'Definition', 'Discovery', 'FunctionBase',
  'FunctionDef', 'FunctionDescription', 'FunctionReport', 'Functions', 'Group', 'GroupDescription', 'GroupKey', 'GroupTransition', 'Groups',
  'History', 'MapReader', 'MapTransaction', 'MapWriter', 'Network', 'NodeReport', 'OptionNames', 'PeerEntry', 'PeerView', 'SimDisk',
  'SimMember', 'StreamDef', 'StreamDescription', 'StreamingFunctionDef', 'Streams', 'TicketCache', 'TopicWriter', 'TransactionMap',
  'WorkQueueWriter', 'Database',
]) // prettier-ignore

/** What programs do with values of a type. A written type must not narrow, and a read type must not widen. */
type Use = 'read' | 'written'
type Breaks = readonly string[]

/** Compares the texts of a released declaration file and of a current module. Returns a line for each break. */
export function breaksBetween(released: string, current: string): Breaks {
  const before = join(import.meta.dirname, 'before.d.ts')
  const after = join(import.meta.dirname, 'after.ts')
  const config = join(import.meta.dirname, 'tsconfig.json')
  const compilerOptions = { skipLibCheck: false, rewriteRelativeImportExtensions: false, allowImportingTsExtensions: true }
  const settings = { extends: '../../tsconfig.json', compilerOptions, include: [], files: [before, after] }
  const texts = { [before]: released, [after]: current, [config]: JSON.stringify(settings) }
  const api = new API()
  try {
    const fileSystem = createFileSystemLayer(Object.entries(texts))
    const { checker, program } = api.createSnapshot({ openProjects: [config], fileSystem }).getProjects()[0]!
    const moduleOf = (path: string): Name => {
      // A name that does not resolve would be `any`, and match everything.
      const [error] = [...program.getSyntacticDiagnostics(path), ...program.getSemanticDiagnostics(path)]
      if (error !== undefined) throw new Error(`the ${path === before ? 'released' : 'current'} declarations do not compile: ${error.text}`)
      return checker.getSymbolAtLocation(program.getSourceFile(path)!)!
    }
    return [...new Set(new Comparison(checker).modules(moduleOf(before), moduleOf(after)))]
  } finally {
    api.close()
  }
}

class Comparison {
  readonly #checker: Checker
  /** The result for each pair of object types. It is empty while they are being compared, which ends recursion. */
  readonly #results = new Map<string, Breaks>()
  /** The uses of each released type that has a name. */
  readonly #uses = new Map<Name, Set<Use>>()
  /** The current type parameter at the position of each released one. */
  readonly #typeParameters = new Map<Name | undefined, Name | undefined>()
  /** The default of each type parameter that the release did not have. Released programs always get it. */
  readonly #defaults = new Map<Name | undefined, Type>()
  // These caches save round trips to the compiler's process.
  readonly #texts = new Map<Type, string>()
  readonly #kinds = new Map<Type, string | undefined>()

  constructor(checker: Checker) {
    this.#checker = checker
  }

  modules(released: Name, current: Name): Breaks {
    const checker = this.#checker
    const exports = this.#exports(current)
    const breaks: string[] = []
    const types: [old: Name, now: Name][] = []
    for (const [path, old] of this.#exports(released)) {
      const now = exports.get(path)
      const meanings = [SymbolFlags.Value, SymbolFlags.Type].filter((meaning) => old.flags & meaning)
      if (now === undefined || !meanings.every((meaning) => now.flags & meaning)) {
        breaks.push(`${path} is gone`)
        continue
      }
      if (old.flags & SymbolFlags.Type) {
        types.push([old, now])
        breaks.push(...this.#generics(old.declarations[0]?.resolve(), now.declarations[0]?.resolve(), plain(old.name)))
      }
      if (old.flags & SymbolFlags.Value) breaks.push(...this.#types(this.#typeOf(old), this.#typeOf(now), 'read', path))
    }
    // The values come first, because they show how each type is used. A type that none mentions counts as written.
    for (const [old, now] of types) {
      const path = plain(old.name)
      for (const use of this.#uses.get(old) ?? (['written'] as const)) {
        breaks.push(...this.#types(checker.getDeclaredTypeOfSymbol(old), checker.getDeclaredTypeOfSymbol(now), use, path))
      }
    }
    return breaks
  }

  /** Returns the exports of a module and of its namespaces, by path. */
  #exports(module: Name, prefix = ''): ReadonlyMap<string, Name> {
    const entries = this.#checker.getExportsOfModule(module).flatMap((exported): [string, Name][] => {
      const name = exported.flags & SymbolFlags.Alias ? this.#checker.getAliasedSymbol(exported) : exported
      const path = prefix + exported.name
      if (name.flags & SymbolFlags.Module) return [...this.#exports(name, `${path}.`)]
      return [[path, name]]
    })
    return new Map(entries)
  }

  #types(old: Type, now: Type, use: Use, path: string): Breaks {
    if (old.id === now.id) return []
    now = this.#byDefault(now)
    const name = old.getAliasSymbol() ?? (old.isObjectType() ? old.getSymbol() : undefined)
    if (name !== undefined && name.flags & (SymbolFlags.TypeAlias | SymbolFlags.Interface | SymbolFlags.Class) && isOurs(name)) {
      if (HANDLES.has(plain(name.name))) use = 'read'
      this.#uses.set(name, (this.#uses.get(name) ?? new Set<Use>()).add(use))
      if (old.isObjectType() && now.isObjectType()) path = plain(name.name)
    }
    const [source, target] = use === 'read' ? [now, old] : [old, now]
    if (target.flags & (TypeFlags.AnyOrUnknown | TypeFlags.Void) || source.flags & TypeFlags.Never) return []
    if (old.isUnionType() || now.isUnionType()) return this.#unions(old, now, use, path)
    if (isObject(old) && isObject(now)) return this.#objectsOnce(old, now, use, path)
    return this.#fits(old, now, use) ? [] : [this.#changed(old, now, path)]
  }

  /** Resolves a conditional type whose bound is a new type parameter. */
  #byDefault(type: Type): Type {
    if (!type.isConditionalType() || !type.getExtendsType().isTypeParameter()) return type
    const bound = this.#defaults.get(type.getExtendsType().getSymbol())
    if (bound === undefined) return type
    return this.#checker.isTypeAssignableTo(type.getCheckType(), bound) ? type.getTrueType() : type.getFalseType()
  }

  /** Compares types that are neither unions nor both objects. */
  #fits(old: Type, now: Type, use: Use): boolean {
    if (old.isTypeParameter() && now.isTypeParameter()) {
      const paired = this.#typeParameters.get(old.getSymbol()) ?? old.getSymbol()
      return old.isThisType === true || plain(paired?.name ?? '') === now.getSymbol()?.name
    }
    if (old.isIntersectionType() || now.isIntersectionType()) {
      const fits = (a: Type, b: Type): boolean => this.#types(a, b, use, '').length === 0
      if (use === 'read') return partsOf(old).every((a) => partsOf(now).some((b) => fits(a, b)))
      return partsOf(now).every((b) => partsOf(old).some((a) => fits(a, b)))
    }
    // A type that is computed from a type parameter has no structure yet, so its text must stay.
    return this.#isAssignable(old, now, use) || this.#definition(old) === this.#definition(now)
  }

  #unions(old: Type, now: Type, use: Use, path: string): Breaks {
    const olds = alternativesOf(old)
    const nows = alternativesOf(now)
    const oldKinds = olds.map((type) => this.#kindOf(type))
    const nowKinds = nows.map((type) => this.#kindOf(type))
    /** Returns nothing if a candidate fits. Otherwise it returns the breaks of the only likely one, if there is one. */
    const match = (type: Type, candidates: readonly Type[], compare: (candidate: Type) => Breaks): Breaks => {
      if (candidates.includes(type)) return []
      const kind = this.#kindOf(type)
      const objects = isObject(type) ? candidates.filter((one) => isObject(one) && this.#kindOf(one) === kind) : []
      const likely = objects.length === 1 ? objects[0] : objects.find((one) => this.#text(one) === this.#text(type))
      if (likely !== undefined) return compare(likely)
      return candidates.some((one) => compare(one).length === 0) ? [] : [this.#changed(old, now, path)]
    }
    if (use === 'written') return olds.flatMap((a) => match(a, nows, (b) => this.#types(a, b, use, path)))
    // A list of kinds, such as error codes or events, may grow. It must not shrink, because programs compare with them.
    const isList = oldKinds.filter((kind) => kind !== undefined).length > 1
    const known = nows.filter((_, i) => !isList || nowKinds[i] === undefined || oldKinds.includes(nowKinds[i]))
    const lost = oldKinds.filter((kind) => kind !== undefined && !nowKinds.includes(kind))
    return [
      ...lost.map((kind) => `${path} has lost the kind '${kind}'`),
      ...known.flatMap((b) => match(b, olds, (a) => this.#types(a, b, use, path))),
    ]
  }

  /** Returns the value of a string literal, or the literals that tell an object from the others in its union. */
  #kindOf(type: Type): string | undefined {
    if (type.isStringLiteralType()) return type.value
    if (!isObject(type)) return undefined
    if (this.#kinds.has(type)) return this.#kinds.get(type)
    const tags = ['type', 'kind', 'method'].flatMap((key) => {
      const property = this.#checker.getPropertyOfType(type, key)
      const tag = property && this.#typeOf(property)
      return tag?.isStringLiteralType() === true ? [tag.value] : []
    })
    this.#kinds.set(type, tags.length === 0 ? undefined : tags.join(' '))
    return this.#kinds.get(type)
  }

  #objectsOnce(old: Type, now: Type, use: Use, path: string): Breaks {
    // The key has texts instead of ids, because each generic method creates new instances of the types in it.
    const key = [use, old.getSymbol()?.id, now.getSymbol()?.id, this.#text(old), this.#text(now)].join('\n')
    if (!this.#results.has(key)) {
      this.#results.set(key, [])
      this.#results.set(key, [...new Set(this.#objects(old, now, use, path))])
    }
    return this.#results.get(key)!
  }

  #objects(old: Type, now: Type, use: Use, path: string): Breaks {
    const checker = this.#checker
    if (isForeign(old) && isForeign(now)) return this.#containers(old, now, use, path)
    const olds = this.#members(old)
    const nows = this.#members(now)
    const breaks: string[] = []
    for (const [key, a] of olds) {
      const b = nows.get(key)
      if (b === undefined) breaks.push(`${path}.${key} is gone`)
      else if (use === 'read' && isOptional(b) && !isOptional(a)) breaks.push(`${path}.${key} is now optional`)
      else breaks.push(...this.#member(this.#typeOf(a), this.#typeOf(b), use, `${path}.${key}`))
    }
    for (const [key, b] of use === 'written' ? nows : []) {
      const a = olds.get(key)
      if (!isOptional(b) && (a === undefined || isOptional(a))) breaks.push(`${path}.${key} is now required`)
    }
    const indexes = checker.getIndexInfosOfType(old)
    for (const a of indexes) {
      const b = checker.getIndexInfosOfType(now).find(({ keyType }) => this.#types(a.keyType, keyType, 'written', '').length === 0)
      breaks.push(...(b === undefined ? [`${path}[] is gone`] : this.#types(a.valueType, b.valueType, use, `${path}[]`)))
    }
    const isComputed = old.isObjectType() && old.objectFlags & ObjectFlags.Mapped && olds.size + indexes.length === 0
    if (isComputed && !this.#fits(old, now, use)) breaks.push(this.#changed(old, now, path))
    for (const kind of [SignatureKind.Call, SignatureKind.Construct]) {
      for (const [i, a] of checker.getSignaturesOfType(old, kind).entries()) {
        const overloads = checker.getSignaturesOfType(now, kind)
        const found = overloads[i] === undefined ? [`${path} has lost a signature`] : this.#signatures(a, overloads[i], use, path)
        if (found.length > 0 && !overloads.some((b) => this.#signatures(a, b, use, path).length === 0)) breaks.push(...found)
      }
    }
    return breaks
  }

  #member(old: Type, now: Type, use: Use, path: string): Breaks {
    const breaks = this.#types(old, now, use, path)
    // An option may accept more values, even if the library also returns the options or passes them on.
    return breaks.length > 0 && /^\w+Options\.\w+$/.test(path) ? this.#types(old, now, 'written', path) : breaks
  }

  /** Compares arrays, tuples, promises and the like by their type arguments. */
  #containers(old: TypeReference, now: TypeReference, use: Use, path: string): Breaks {
    if (old.getTarget().id !== now.getTarget().id) {
      const [source, target] = use === 'read' ? [now, old] : [old, now]
      const has = this.#members(source)
      const isLacking = [...this.#members(target)].some(([key, member]) => !has.has(key) && !isOptional(member))
      const hasLostElement = this.#checker.isTupleType(now.getTarget()) && this.#argumentsOf(now).length < this.#argumentsOf(old).length
      if (isLacking || hasLostElement) return [this.#changed(old, now, path)]
    }
    const nows = this.#argumentsOf(now)
    if (old.getSymbol()?.name === 'WritableStream') use = opposite(use)
    return this.#argumentsOf(old).flatMap((a, i) => (nows[i] === undefined ? [] : this.#types(a, nows[i], use, path)))
  }

  #signatures(old: Signature, now: Signature, use: Use, path: string): Breaks {
    const checker = this.#checker
    const breaks = [...this.#generics(old.declaration?.resolve(), now.declaration?.resolve(), path)]
    const olds = old.getParameters()
    const nows = now.getParameters()
    for (const [i, { name }] of olds.entries()) {
      const isRest = old.hasRestParameter && i === olds.length - 1
      if (!now.hasRestParameter && (isRest || i >= nows.length)) breaks.push(`${path}(${name}) is gone`)
      else
        breaks.push(...this.#types(checker.getParameterType(old, i)!, checker.getParameterType(now, i)!, opposite(use), `${path}(${name})`))
    }
    for (const [i, parameter] of use === 'read' ? nows.entries() : []) {
      if (isRequired(parameter) && !isRequired(olds[i])) breaks.push(`${path}(${parameter.name}) is now required`)
    }
    const guarded = checker.getTypePredicateOfSignature(old)
    const guards = guarded && checker.getTypePredicateOfSignature(now)
    if (guarded?.kind !== guards?.kind) return [...breaks, `${path} is no longer a type guard`]
    const oldResult = guarded?.type ?? checker.getReturnTypeOfSignature(old)!
    const nowResult = guards?.type ?? checker.getReturnTypeOfSignature(now)!
    return [...breaks, ...this.#types(oldResult, nowResult, use, `${path}()`)]
  }

  /** Pairs the type parameters of two declarations, and compares their constraints and defaults. */
  #generics(old: Node | undefined, now: Node | undefined, path: string): Breaks {
    const checker = this.#checker
    const olds = typeParametersOf(old)
    const nows = typeParametersOf(now)
    if (nows.length < olds.length) return [`${path} has lost a type parameter`]
    for (const [i, a] of olds.entries()) {
      this.#typeParameters.set(checker.getSymbolAtLocation(a.name), checker.getSymbolAtLocation(nows[i]!.name))
    }
    const typeAt = (node: Node | undefined): Type => (node === undefined ? checker.getUnknownType() : checker.getTypeAtLocation(node)!)
    return nows.flatMap((b, i) => {
      const a = olds[i]
      const at = `${path}<${b.name.text}>`
      if (b.defaultType === undefined && (a === undefined || a.defaultType !== undefined)) return [`${at} needs a default`]
      if (a === undefined) return (this.#defaults.set(checker.getSymbolAtLocation(b.name), typeAt(b.defaultType)), [])
      const ofDefault = a.defaultType === undefined ? [] : this.#types(typeAt(a.defaultType), typeAt(b.defaultType), 'read', at)
      return [...this.#types(typeAt(a.constraint), typeAt(b.constraint), 'written', at), ...ofDefault]
    })
  }

  /** Returns the public members. The checker's name for `Symbol.iterator` has the form `__@iterator@12`. */
  #members(type: Type): ReadonlyMap<string, Name> {
    const members = this.#checker.getPropertiesOfType(type).filter(({ name }) => !name.includes('#'))
    return new Map(members.map((member) => [plain(member.name).replace(/^__@(\w+)@\d+$/, '[$1]'), member]))
  }

  #isAssignable(old: Type, now: Type, use: Use): boolean {
    return use === 'read' ? this.#checker.isTypeAssignableTo(now, old) : this.#checker.isTypeAssignableTo(old, now)
  }

  #argumentsOf(type: TypeReference): readonly Type[] {
    return this.#checker.getTypeArguments(type)
  }

  #typeOf(name: Name): Type {
    return this.#checker.getTypeOfSymbol(name)!
  }

  #text(type: Type): string {
    if (!this.#texts.has(type)) this.#texts.set(type, this.#print(type, NodeBuilderFlags.None))
    return this.#texts.get(type)!
  }

  #definition(type: Type): string {
    return this.#print(type, NodeBuilderFlags.InTypeAlias)
  }

  #print(type: Type, extra: NodeBuilderFlags): string {
    const flags = NodeBuilderFlags.NoTruncation | NodeBuilderFlags.UseAliasDefinedOutsideCurrentScope | extra
    return plain(this.#checker.typeToString(type, undefined, flags)).replaceAll('"', "'")
  }

  #changed(old: Type, now: Type, path: string): string {
    return `${path} was ${this.#definition(old)}, and is now ${this.#definition(now)}`
  }
}

/** Removes the suffixes by which the bundler tells equal names apart. */
function plain(text: string): string {
  return text.replaceAll(/\$\d+/g, '')
}

function opposite(use: Use): Use {
  return use === 'read' ? 'written' : 'read'
}

function alternativesOf(type: Type): readonly Type[] {
  return type.isUnionType() ? type.getTypes() : [type]
}

function partsOf(type: Type): readonly Type[] {
  return type.isIntersectionType() ? type.getTypes() : [type]
}

function typeParametersOf(node: Node | undefined): readonly TypeParameterDeclaration[] {
  return Array.from((node as { typeParameters?: readonly TypeParameterDeclaration[] } | undefined)?.typeParameters ?? [])
}

function isObject(type: Type): boolean {
  return partsOf(type).every((part) => part.isObjectType())
}

function isOurs({ declarations }: Name): boolean {
  return declarations.every(({ path }) => !path.includes('node_modules') && !path.startsWith('bundled:'))
}

/** Whether this is a tuple, or an instance of a generic type that Mosaik does not declare. */
function isForeign(type: Type): type is TypeReference {
  const name = type.getSymbol()
  return type.isTypeReference() && (name === undefined || !isOurs(name))
}

function isOptional(member: Name): boolean {
  return (member.flags & SymbolFlags.Optional) !== 0
}

function isRequired(parameter: Name | undefined): boolean {
  const node = parameter?.valueDeclaration?.resolve() as ParameterDeclaration | undefined
  return node !== undefined && (node.questionToken ?? node.initializer ?? node.dotDotDotToken) === undefined
}
