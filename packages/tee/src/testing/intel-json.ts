import { formatTimestamp } from '../wire/timestamps.ts'

/**
 * One patch level (TCB level), in the JSON format that Intel's service uses in its TCB info and enclave identity
 * documents.
 */
export interface LevelJson {
  tcb: {
    isvsvn?: number
    pcesvn?: number
    sgxtcbcomponents?: { svn: number }[]
    tdxtcbcomponents?: { svn: number }[]
  }
  tcbDate: string
  tcbStatus: string
  advisoryIDs?: string[]
}

interface DatedJson {
  id: string
  version: number
  issueDate: string
  nextUpdate: string
  tcbEvaluationDataNumber: number
  tcbLevels: LevelJson[]
}

interface ModuleJson {
  mrsigner: string
  attributes: string
  attributesMask: string
}

export interface TcbInfoJson extends DatedJson {
  fmspc: string
  pceId: string
  tdxModule: ModuleJson
  tdxModuleIdentities: (ModuleJson & { id: string; tcbLevels: LevelJson[] })[]
}

export interface QeIdentityJson extends DatedJson {
  miscselect: string
  miscselectMask: string
  attributes: string
  attributesMask: string
  mrsigner: string
  isvprodid: number
}

/** Machine type of all mock machines. */
export const FMSPC = '00a06d080000'
export const PCE_ID = '0000'
/** Signer of the mock quoting enclave. */
export const ENCLAVE_SIGNER: string = 'dc'.repeat(32)
export const ENCLAVE_PRODUCT = 2
/** Security version of all mock components. */
export const SVN = 5
export const MODULE_VERSION = 1

const ZERO_MODULE: ModuleJson = { mrsigner: '0'.repeat(96), attributes: '0'.repeat(16), attributesMask: 'F'.repeat(16) }
const EVALUATION = 20

export function tcbInfoJson(issued: number, nextUpdate: number): TcbInfoJson {
  const components = (): { svn: number }[] => Array.from({ length: 16 }, () => ({ svn: SVN }))
  const level = { sgxtcbcomponents: components(), pcesvn: SVN, tdxtcbcomponents: components() }
  return {
    ...datedJson('TDX', 3, issued, nextUpdate),
    fmspc: FMSPC,
    pceId: PCE_ID,
    tdxModule: { ...ZERO_MODULE },
    tdxModuleIdentities: [{ id: `TDX_0${MODULE_VERSION}`, ...ZERO_MODULE, tcbLevels: [levelJson({ isvsvn: SVN }, issued)] }],
    tcbLevels: [levelJson(level, issued)],
  }
}

export function qeIdentityJson(issued: number, nextUpdate: number): QeIdentityJson {
  return {
    ...datedJson('TD_QE', 2, issued, nextUpdate),
    miscselect: '00000000',
    miscselectMask: 'FFFFFFFF',
    attributes: '11000000000000000000000000000000',
    attributesMask: 'FBFFFFFFFFFFFFFF0000000000000000',
    mrsigner: ENCLAVE_SIGNER,
    isvprodid: ENCLAVE_PRODUCT,
    tcbLevels: [levelJson({ isvsvn: SVN }, issued)],
  }
}

function datedJson(id: string, version: number, issued: number, nextUpdate: number): Omit<DatedJson, 'tcbLevels'> {
  return { id, version, issueDate: formatTimestamp(issued), nextUpdate: formatTimestamp(nextUpdate), tcbEvaluationDataNumber: EVALUATION }
}

function levelJson(tcb: LevelJson['tcb'], date: number): LevelJson {
  return { tcb, tcbDate: formatTimestamp(date), tcbStatus: 'UpToDate' }
}
