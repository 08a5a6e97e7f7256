import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { SnpCollateral, TdxCollateral } from '@mosaik/tee'

/** A vendor's service on loopback. */
export interface Service extends AsyncDisposable {
  readonly url: string
  /** The requested paths with their queries, in order. */
  readonly asked: string[]
}

type Answer = readonly [headers: Readonly<Record<string, string>>, body: string | Uint8Array]

/**
 * Serves the API of Intel's service, plus the root's revocation list as a caching service does. `collateral` returns
 * undefined if the service has none.
 */
export function pcsOf(collateral: () => TdxCollateral | undefined): Promise<Service> {
  return serve((path) => {
    const known = collateral()
    if (known === undefined) return undefined
    const answers: Readonly<Record<string, Answer>> = {
      '/tdx/certification/v4/tcb': [{ 'TCB-Info-Issuer-Chain': encodeURIComponent(known.tcbInfoChain) }, known.tcbInfo],
      '/tdx/certification/v4/qe/identity': [
        { 'SGX-Enclave-Identity-Issuer-Chain': encodeURIComponent(known.qeIdentityChain) },
        known.qeIdentity,
      ],
      '/sgx/certification/v4/pckcrl': [{ 'SGX-PCK-CRL-Issuer-Chain': encodeURIComponent(known.pckCrlChain) }, known.pckCrl],
      '/sgx/certification/v4/rootcacrl': [{}, Buffer.from(known.rootCrl).toString('hex')],
    }
    return answers[path]
  })
}

/** Serves the API of AMD's service. */
export function kdsOf(collateral: () => Required<SnpCollateral>): Promise<Service> {
  return serve((path) => {
    const { key, chain, crl } = collateral()
    if (path.endsWith('/cert_chain')) return [{}, chain]
    return [{}, path.endsWith('/crl') ? crl : key]
  })
}

async function serve(answer: (path: string) => Answer | undefined): Promise<Service> {
  const asked: string[] = []
  const server = createServer((request: IncomingMessage, response: ServerResponse) => {
    asked.push(request.url ?? '')
    const [headers, body] = answer(new URL(request.url ?? '', 'http://service').pathname) ?? [undefined, '']
    response.writeHead(headers === undefined ? 404 : 200, headers).end(body)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked, [Symbol.asyncDispose]: () => stop(server) }
}

function stop(server: Server): Promise<void> {
  server.closeAllConnections()
  return new Promise((resolve) => server.close(() => resolve()))
}
