import type { TcbStatus } from '../types.ts'
import { momentOf } from './timestamps.ts'

/** The value of a signed body of Intel's service, and the bytes that its signature covers. */
export interface SignedJson<T> {
  readonly value: T
  readonly bytes: Uint8Array
  /** r and s, 32 bytes each. */
  readonly signature: Uint8Array
}

/** Statuses that Intel publishes. Those of a relaunch come from comparing two levels. */
export type PublishedStatus = Exclude<TcbStatus, 'TDRelaunchAdvised' | 'TDRelaunchAdvisedConfigurationNeeded'>

/** How patched something is that reaches this level. */
export interface Level {
  readonly status: PublishedStatus
  readonly date: number
  readonly advisories: readonly string[]
}

/** A level of an enclave or a TDX module. */
export interface SvnLevel extends Level {
  readonly svn: number
}

export interface PlatformLevel extends Level {
  /** 16 least versions each. */
  readonly sgx: readonly number[]
  readonly tdx: readonly number[]
  readonly pce: number
}

/** What TCB info and enclave identities have in common. */
export interface Dated {
  readonly id: string
  readonly version: number
  readonly issued: number
  readonly nextUpdate: number
  readonly evaluation: number
}

export interface ModuleIdentity {
  readonly id: string
  readonly signer: string
  readonly attributes: string
  readonly levels: readonly SvnLevel[]
}

export interface TcbInfo extends Dated {
  readonly fmspc: string
  readonly pceId: string
  /** Of modules with version 0. */
  readonly module: Omit<ModuleIdentity, 'id' | 'levels'>
  readonly modules: readonly ModuleIdentity[]
  /** Highest first, as Intel lists them. */
  readonly levels: readonly PlatformLevel[]
}

export interface EnclaveIdentity extends Dated {
  readonly miscSelect: string
  readonly miscSelectMask: string
  readonly attributes: string
  readonly attributesMask: string
  readonly signer: string
  readonly product: number
  readonly levels: readonly SvnLevel[]
}

const STATUSES: readonly string[] = [
  'UpToDate',
  'SWHardeningNeeded',
  'ConfigurationNeeded',
  'ConfigurationAndSWHardeningNeeded',
  'OutOfDate',
  'OutOfDateConfigurationNeeded',
  'Revoked',
] satisfies PublishedStatus[]
const COMPONENTS = 16

/** Throws an `Error` that names the first field that is not as expected. */
export function readTcbInfo(body: string): SignedJson<TcbInfo> {
  return readSigned(body, 'tcbInfo', (info) => ({
    ...datedOf(info),
    fmspc: info.hex('fmspc', 6),
    pceId: info.hex('pceId', 2),
    module: moduleOf(info.object('tdxModule')),
    modules: info
      .optionalList('tdxModuleIdentities')
      .map((one) => ({ id: one.text('id').toUpperCase(), ...moduleOf(one), levels: svnLevelsOf(one) })),
    levels: info.list('tcbLevels').map((level) => {
      const tcb = level.object('tcb')
      return { ...levelOf(level), sgx: svnsOf(tcb, 'sgxtcbcomponents'), tdx: svnsOf(tcb, 'tdxtcbcomponents'), pce: tcb.count('pcesvn') }
    }),
  }))
}

/** Throws an `Error` that names the first field that is not as expected. */
export function readEnclaveIdentity(body: string): SignedJson<EnclaveIdentity> {
  return readSigned(body, 'enclaveIdentity', (identity) => ({
    ...datedOf(identity),
    miscSelect: identity.hex('miscselect', 4),
    miscSelectMask: identity.hex('miscselectMask', 4),
    attributes: identity.hex('attributes', 16),
    attributesMask: identity.hex('attributesMask', 16),
    signer: identity.hex('mrsigner', 32),
    product: identity.count('isvprodid'),
    levels: svnLevelsOf(identity),
  }))
}

/** The signature covers the value as it was written, so the value is cut out and never written again. */
function readSigned<T>(body: string, name: string, read: (fields: Fields) => T): SignedJson<T> {
  const start = `{"${name}":`
  const end = /,"signature":"([0-9a-fA-F]{128})"\}\s*$/.exec(body.slice(-200))
  if (!body.startsWith(start) || end === null) throw new Error(`it is not of the form ${start}{…},"signature":"…"}`)
  const text = body.slice(start.length, body.length - end[0].length)
  const value = read(new Fields(JSON.parse(text), name))
  return { value, bytes: Buffer.from(text), signature: Buffer.from(end[1] as string, 'hex') }
}

function datedOf(fields: Fields): Dated {
  return {
    id: fields.text('id'),
    version: fields.count('version'),
    issued: fields.time('issueDate'),
    nextUpdate: fields.time('nextUpdate'),
    evaluation: fields.count('tcbEvaluationDataNumber'),
  }
}

function moduleOf(fields: Fields): Omit<ModuleIdentity, 'id' | 'levels'> {
  return { signer: fields.hex('mrsigner', 48), attributes: fields.hex('attributes', 8) }
}

function svnLevelsOf(fields: Fields): SvnLevel[] {
  return fields.list('tcbLevels').map((level) => ({ ...levelOf(level), svn: level.object('tcb').count('isvsvn') }))
}

function levelOf(fields: Fields): Level {
  const status = fields.text('tcbStatus')
  if (!STATUSES.includes(status)) throw new Error(`tcbStatus is ${JSON.stringify(status)}; known are ${STATUSES.join(', ')}`)
  return { status: status as PublishedStatus, date: fields.time('tcbDate'), advisories: fields.texts('advisoryIDs') }
}

function svnsOf(fields: Fields, name: string): number[] {
  const svns = fields.list(name).map((component) => component.count('svn'))
  if (svns.length !== COMPONENTS) throw new Error(`${name} has ${svns.length} items, not ${COMPONENTS}`)
  return svns
}

/** An object of JSON whose fields are read with their types. */
class Fields {
  readonly #object: Readonly<Record<string, unknown>>
  readonly #name: string

  constructor(value: unknown, name: string) {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new Error(`${name} is not an object`)
    this.#object = value as Readonly<Record<string, unknown>>
    this.#name = name
  }

  text(name: string): string {
    const value = this.#get(name)
    return typeof value === 'string' ? value : this.#refuse(name, 'text')
  }

  hex(name: string, bytes: number): string {
    const value = this.text(name).toLowerCase()
    return value.length === 2 * bytes && /^[0-9a-f]*$/.test(value) ? value : this.#refuse(name, `${2 * bytes} hex digits`)
  }

  count(name: string): number {
    const value = this.#get(name)
    return Number.isSafeInteger(value) && (value as number) >= 0 ? (value as number) : this.#refuse(name, 'a whole number')
  }

  time(name: string): number {
    return momentOf(this.text(name)) ?? this.#refuse(name, 'a time like 2026-01-31T12:00:00Z')
  }

  object(name: string): Fields {
    return new Fields(this.#get(name), name)
  }

  list(name: string): Fields[] {
    const value = this.#get(name)
    return Array.isArray(value) ? value.map((item) => new Fields(item, name)) : this.#refuse(name, 'a list')
  }

  /** Empty when it is left out. */
  optionalList(name: string): Fields[] {
    return this.#get(name) === undefined ? [] : this.list(name)
  }

  /** Empty when it is left out. */
  texts(name: string): string[] {
    const value = this.#get(name) ?? []
    return Array.isArray(value) && value.every((item) => typeof item === 'string') ? value : this.#refuse(name, 'a list of texts')
  }

  #get(name: string): unknown {
    return Object.hasOwn(this.#object, name) ? this.#object[name] : undefined
  }

  #refuse(name: string, wanted: string): never {
    throw new Error(`${this.#name}.${name} is not ${wanted}`)
  }
}
