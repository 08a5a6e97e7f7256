import { isSecretMismatch } from '@mosaik/core/internal'
import { MosaikError } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import type { Finding } from './types.ts'

const HELP: Readonly<Record<string, string>> = {
  ERR_DIFFERENT_NETWORK: 'compare --network-id with the name that the other program uses, letter by letter',
  ERR_UNREACHABLE:
    'is the process running, and does the firewall allow this port? QUIC needs UDP; try the /tcp/ address as well. A node without a network secret listens only on loopback',
  ERR_TIMEOUT: 'the node responds too slowly or not at all: check its process, and firewalls that drop packets',
  ERR_CLOCK_SKEW: 'set the clocks of both hosts by NTP',
  ERR_INVALID_OPTION: 'pass an address as `mosaik-bootstrap` prints it, like /ip4/192.0.2.1/udp/4001/quic-v1',
  ERR_PROTOCOL: 'check that the address belongs to a Mosaik node whose version is still supported',
}
const SECRET_HELP = 'use the same secret as the other program, byte for byte; a secret read from a file may end in a newline'

/** Checks whether a node of this network responds at an address. */
export async function checkAddress({ discovery }: Network, address: string, signal: AbortSignal): Promise<Finding> {
  const check = 'address'
  try {
    await discovery.syncWith(address, { signal })
    return { check, verdict: 'ok', text: `${address} answers, and is in this network` }
  } catch (error) {
    signal.throwIfAborted()
    const code = MosaikError.is(error) ? error.code : ''
    const help = isSecretMismatch(error) ? SECRET_HELP : HELP[code]
    return { check, verdict: 'problem', text: error instanceof Error ? error.message : String(error), ...(help !== undefined && { help }) }
  }
}

/**
 * Detects a wrong network secret. Returns a finding if a peer uses the same network name but has refused this node
 * because of the secret.
 */
export function checkSecretMismatch({ discovery }: Network): Finding | undefined {
  const warning = discovery.endpoint.warnings?.().find(({ reason }) => reason === 'secret-mismatch')
  return warning && { check: 'secret', verdict: 'problem', text: warning.text, help: SECRET_HELP }
}

/** Reports the transports that this node listens on, and what its addresses suggest. It cannot see firewalls. */
export function checkOwnPorts({ discovery, local }: Network): Finding {
  const { addresses } = local
  const isOnline = discovery.endpoint.online.value
  if (addresses.length === 0)
    return { check: 'ports', verdict: 'ok', text: 'this node only dials, and can be reached over connections that it opened' }
  const kinds = ['/quic-v1', '/tcp/'].filter((kind) => addresses.some((address) => address.includes(kind)))
  const reach = isOnline
    ? 'has a public address or a relay, but a firewall may block it; to test a node, run mosaik doctor ADDRESS from outside'
    : 'has no known public address and no relay'
  const transports = kinds.map((kind) => (kind === '/tcp/' ? 'TCP' : 'UDP (QUIC)')).join(' and ')
  const text = `the node of this command listens on ${transports}; it ${reach}`
  return { check: 'ports', verdict: 'ok', text }
}
