import type { Refuse } from '../logic/refusal.ts'
import { isNamedIssuer, isSignedBy } from './certificate.ts'
import type { Certificate } from './certificate.ts'

/**
 * Patterns for the common names of a chain's certificates. They are ordered from the leaf upwards, and exclude the
 * root.
 */
export type ChainNames = readonly RegExp[]

/**
 * Inputs for verifying a certificate chain: the trusted roots, the current time, and the function that throws a
 * refusal.
 */
export interface Trust {
  readonly roots: readonly Certificate[]
  readonly now: number
  readonly refuse: Refuse
}

/**
 * Verifies a certificate chain, and returns it ordered from the leaf to a trusted root. The certificates may be given
 * in any order, and need not include the root.
 *
 * Refuses with `untrusted-root` if the chain does not end at a trusted root. Refuses with `bad-certificate` for an
 * invalid signature, an unexpected name, or a signer that is not a CA. Refuses with `expired-certificate` if a
 * certificate is not valid now.
 */
export function checkChain(certificates: readonly Certificate[], names: ChainNames, { roots, now, refuse }: Trust): readonly Certificate[] {
  const chain =
    pathToRoot(certificates, roots) ??
    refuse('untrusted-root', `the certificates ${namesOf(certificates)} do not lead to a trusted root (${namesOf(roots)})`)
  chain.forEach((certificate, i) => {
    const { name, x509 } = certificate
    const issuer = chain[i + 1]
    if (issuer !== undefined && !isSignedBy(certificate, issuer)) refuse('bad-certificate', `${name} is not signed by ${issuer.name}`)
    if (x509.ca !== i > 0)
      refuse(
        'bad-certificate',
        `${name} ${x509.ca ? 'is a CA certificate, so it must not sign evidence' : 'is not a CA certificate, so it must not sign other certificates'}`,
      )
  })
  if (chain.length !== names.length + 1 || !names.every((name, i) => name.test(chain[i]?.name ?? ''))) {
    refuse(
      'bad-certificate',
      `the certificate chain is ${namesOf(chain)}; expected ${names.map((name) => name.source).join(', ')} and a root`,
    )
  }
  for (const { name, notBefore, notAfter } of chain) {
    if (now < notBefore) refuse('expired-certificate', `the certificate ${name} only becomes valid in ${notBefore - now} ms`)
    if (now >= notAfter) refuse('expired-certificate', `the certificate ${name} expired ${now - notAfter} ms ago`)
  }
  return chain
}

/**
 * Returns the certificate chain from the leaf to one of `roots`, or undefined if there is none. Starting at the leaf,
 * it finds each certificate's issuer by name. It stops at the first certificate that one of `roots` has signed.
 */
function pathToRoot(certificates: readonly Certificate[], roots: readonly Certificate[]): readonly Certificate[] | undefined {
  const path: Certificate[] = []
  let next = certificates.find((one) => !certificates.some((other) => other !== one && isNamedIssuer(one, other)))
  while (next !== undefined && path.length < certificates.length) {
    const current = next
    path.push(current)
    const root = roots.find((one) => isNamedIssuer(one, current) && isSignedBy(current, one))
    if (root !== undefined) return [...path, root]
    next = certificates.find((one) => one !== current && isNamedIssuer(one, current))
  }
  return undefined
}

function namesOf(certificates: readonly Certificate[]): string {
  return certificates.map(({ name }) => JSON.stringify(name)).join(', ') || 'nothing'
}
