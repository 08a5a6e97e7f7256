import type { TcbStatus } from '../types.ts'
import { parseTimestamp } from './timestamps.ts'

/** A signed JSON document from Intel's service: its parsed value, and the bytes that its signature covers. */
export interface SignedJson<T> {
  readonly value: T
  readonly bytes: Uint8Array
  /** The ECDSA values r and s, 32 bytes each. */
  readonly signature: Uint8Array
}

/**
 * The patch statuses that appear in Intel's documents. The two `TDRelaunch…` statuses are excluded, because Intel does
 * not publish them. The verifier derives those two by comparing the status at the guest's launch with the current
 * status.
 */
export type PublishedStatus = Exclude<TcbStatus, 'TDRelaunchAdvised' | 'TDRelaunchAdvisedConfigurationNeeded'>

/**
 * One patch level (TCB level) in Intel's documents. A level lists minimum security version numbers, and gives the
 * status of any component that reaches them.
 */
export interface TcbLevel {
  readonly status: PublishedStatus
  readonly date: number
  readonly advisories: readonly string[]
}

/** A patch level of an enclave or a TDX module, which is identified by a single security version number. */
export interface SvnLevel extends TcbLevel {
  readonly svn: number
}

export interface PlatformLevel extends TcbLevel {
  /** Minimum security versions of the 16 SGX components. `tdx` has those of the 16 TDX components. */
  readonly sgx: readonly number[]
  readonly tdx: readonly number[]
  readonly pce: number
}

/** The fields common to Intel's two kinds of signed document, TCB info and enclave identity. */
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
  /** Expected properties, such as the signer, of a TDX module whose major version is 0. */
  readonly module: Omit<ModuleIdentity, 'id' | 'levels'>
  readonly modules: readonly ModuleIdentity[]
  /** The platform's TCB levels, highest first, as Intel lists them. */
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

/** Parses TCB info. Throws an `Error` that names the first invalid field. */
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

/**
 * Parses Intel's signed JSON document that identifies an enclave. Throws an `Error` that names the first invalid field.
 */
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

/**
 * Parses a signed document of the form `{"<name>":{…},"signature":"…"}`. The signature covers the exact text of the
 * inner object. That text is therefore cut out of `body`, not serialised again.
 */
function readSigned<T>(body: string, name: string, read: (fields: Fields) => T): SignedJson<T> {
  const start = `{"${name}":`
  const end = /,"signature":"([0-9a-fA-F]{128})"\}\s*$/.exec(body.slice(-200))
  if (!body.startsWith(start) || end === null) throw new Error(`the signed JSON document is not of the form ${start}{…},"signature":"…"}`)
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

function levelOf(fields: Fields): TcbLevel {
  const status = fields.text('tcbStatus')
  if (!STATUSES.includes(status)) throw new Error(`tcbStatus is ${JSON.stringify(status)}; expected one of ${STATUSES.join(', ')}`)
  return { status: status as PublishedStatus, date: fields.time('tcbDate'), advisories: fields.texts('advisoryIDs') }
}

function svnsOf(fields: Fields, name: string): number[] {
  const svns = fields.list(name).map((component) => component.count('svn'))
  if (svns.length !== COMPONENTS) throw new Error(`${name} has ${svns.length} items, not ${COMPONENTS}`)
  return svns
}

/** Typed access to the fields of a JSON object. */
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
    return parseTimestamp(this.text(name)) ?? this.#refuse(name, 'a time like 2026-01-31T12:00:00Z')
  }

  object(name: string): Fields {
    return new Fields(this.#get(name), name)
  }

  list(name: string): Fields[] {
    const value = this.#get(name)
    return Array.isArray(value) ? value.map((item) => new Fields(item, name)) : this.#refuse(name, 'a list')
  }

  /** Reads a list of objects. Returns an empty list if the field is missing. */
  optionalList(name: string): Fields[] {
    return this.#get(name) === undefined ? [] : this.list(name)
  }

  /** Reads a list of strings. Returns an empty list if the field is missing. */
  texts(name: string): string[] {
    const value = this.#get(name) ?? []
    return Array.isArray(value) && value.every((item) => typeof item === 'string') ? value : this.#refuse(name, 'a list of strings')
  }

  #get(name: string): unknown {
    return Object.hasOwn(this.#object, name) ? this.#object[name] : undefined
  }

  #refuse(name: string, wanted: string): never {
    throw new Error(`${this.#name}.${name} is not ${wanted}`)
  }
}
