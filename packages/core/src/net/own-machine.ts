// A node without the option `secret` stays on its machine. This file says where that machine ends.
import { MosaikError } from '../check/error.ts'
import { dialAddresses, readPeerId } from './address.ts'

const LOCAL = /^\/(?:ip4\/127(?:\.\d+){3}|ip6\/[0:]*:0{0,3}1|dns[46]?\/localhost|unix|memory|p2p)(?:\/|$)/i

/**
 * Returns true for loopback, `localhost`, a Unix socket, an address in memory, and a peer id without an address. For a
 * relayed address, the relay's address decides. The machine's own address on a LAN does not count, since others can dial it.
 */
export function isOnThisMachine(target: string): boolean {
  return LOCAL.test(dialAddresses(target)[0]) || readPeerId(target) !== undefined
}

/** Returns the error for something that would take a node without the option `secret` beyond its machine. */
export function needsSecret(what: string): MosaikError {
  return new MosaikError(
    'ERR_INVALID_OPTION',
    `${what} leads beyond this host, which needs a network secret. Generate one with \`openssl rand -hex 32\`, and set it on ` +
      'all nodes as MOSAIK_NETWORK_SECRET (createNetwork reads it with env: true) or as the option secret. ' +
      'If the network already runs without one, also set MOSAIK_PREVIOUS_NETWORK_SECRET=none (or secret: [secret, false]) until ' +
      "all nodes have it. To admit anyone who knows the network's name, set MOSAIK_NETWORK_SECRET=none (or secret: false)",
  )
}

/** Key in the options of `createEndpoint`. It is true if `createNetwork` has chosen `listen`, and the program has not. */
export const LISTEN_IS_DEFAULT: unique symbol = Symbol('listen is a default')
