import { MosaikError } from '@mosaik/core'
import type { Platform, TeeRefusal, TeeRefusalReason } from '../types.ts'

/** Throws `ERR_ATTESTATION` with a {@link TeeRefusal} as its value. */
export type Refuse = (reason: TeeRefusalReason, message: string, detail?: Pick<TeeRefusal, 'status' | 'advisories'>) => never

/** Returns a `Refuse` function whose messages name `subject`, for example `TDX quote`. */
export function refuserOf(platform: Platform | undefined, subject: string): Refuse {
  return (reason, message, detail = {}) => {
    const value: TeeRefusal = { platform, reason, ...detail }
    throw new MosaikError('ERR_ATTESTATION', `${subject} refused (${reason}): ${message}`, { value })
  }
}

export const refuseTdx: Refuse = refuserOf('tdx', 'TDX quote')
export const refuseSnp: Refuse = refuserOf('snp', 'SNP report')
export const refuseCca: Refuse = refuserOf('cca', 'CCA token')
