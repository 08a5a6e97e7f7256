import { MosaikError } from '@mosaik/core'
import { compareBytes } from '@mosaik/core/internal'
import { isSecured } from './logic/cca-lifecycle.ts'
import { checkMeasurements } from './logic/criteria.ts'
import { checkNames } from './logic/options.ts'
import { type CcaRules, checkCcaPolicy } from './logic/policy.ts'
import { refuseCca } from './logic/refusal.ts'
import { platformKey, realmKey, realmKeyHash } from './pki/cca-keys.ts'
import { isRawSignature } from './pki/signature.ts'
import type { CcaPolicy, CcaVerdict } from './types.ts'
import { type CcaPlatform, readCcaToken } from './wire/cca-token.ts'

/**
 * Verifies an Arm CCA attestation token. Synchronous; makes no requests.
 *
 * The token has two signed sets of claims:
 * 1. The claims about the platform must be signed by a key from the policy. They identify a second key.
 * 2. The claims about the realm (the confidential VM) must be signed by that second key.
 *
 * Throws `ERR_ATTESTATION` whose value is a {@link TeeRefusal}, and `ERR_INVALID_OPTION` for options that cannot be
 * used.
 */
export function verifyCcaToken(token: Uint8Array, options: { readonly policy: CcaPolicy }): CcaVerdict {
  if (!(token instanceof Uint8Array)) throw new MosaikError('ERR_INVALID_OPTION', 'token is not a Uint8Array')
  checkNames('options', options, ['policy'])
  return verifyCcaWithRules(token, checkCcaPolicy('policy', options.policy))
}

/** Verifies a token against an already validated policy. Stops at the first step that fails. */
export function verifyCcaWithRules(bytes: Uint8Array, rules: CcaRules): CcaVerdict {
  const { platform, realm } = readCcaToken(bytes)
  checkPlatformSignature(platform, rules)
  const key = realmKey(realm)
  if (key === undefined || !isRawSignature(realm.sign.signature, realm.sign.signed, key, realm.sign.hash)) {
    refuseCca('bad-signature', "the realm's claims are not signed by the key that they contain")
  }
  if (compareBytes(realmKeyHash(realm), platform.challenge) !== 0)
    refuseCca('bad-signature', "the platform token attests a key other than the realm's signing key")
  if (!isSecured(platform.lifecycle) && !rules.allow.has('debug')) {
    refuseCca('debug', `the platform is not secured (lifecycle 0x${platform.lifecycle.toString(16)}); to accept this, allow 'debug'`)
  }
  const other = platform.software.find((measurement) => rules.software?.has(measurement) === false)
  if (other !== undefined) refuseCca('wrong-measurement', `the policy does not list the platform component with measurement ${other}`)
  checkMeasurements({ ...realm.measurements }, rules.measurements, refuseCca)
  return {
    platform: 'cca',
    measurements: realm.measurements,
    reportData: Uint8Array.from(realm.challenge),
    instanceId: platform.instanceId,
    implementationId: platform.implementationId,
    software: platform.software,
  }
}

function checkPlatformSignature({ sign, instanceId, implementationId }: CcaPlatform, { keys }: CcaRules): void {
  const candidates = keys.filter(
    (key) => (key.instanceId ?? instanceId) === instanceId && (key.implementationId ?? implementationId) === implementationId,
  )
  if (candidates.length === 0) {
    refuseCca('untrusted-root', `the policy has no key for instance ${instanceId} of implementation ${implementationId}`)
  }
  if (!candidates.some(({ key }) => isRawSignature(sign.signature, sign.signed, platformKey('key', key), sign.hash))) {
    refuseCca('bad-signature', `none of the policy's ${candidates.length} matching keys verifies the signature of the platform's claims`)
  }
}
