import type { NoiseComponents } from '@chainsafe/libp2p-noise'
import { serviceCapabilities } from '@libp2p/interface'
import type { ConnectionEncrypter } from '@libp2p/interface'

/** Noise, loaded at its first handshake. Only plain TCP and relayed connections use it, and loading it compiles two WebAssembly modules. */
export function lazyNoise(components: NoiseComponents): ConnectionEncrypter & { readonly [serviceCapabilities]: readonly string[] } {
  let encrypter: ConnectionEncrypter | undefined
  const load = async (): Promise<ConnectionEncrypter> => {
    const { noise } = await import('@chainsafe/libp2p-noise')
    return (encrypter ??= noise()(components))
  }
  return {
    protocol: '/noise',
    [serviceCapabilities]: ['@libp2p/connection-encryption'],
    secureInbound: async (connection, options) => (await load()).secureInbound(connection, options),
    secureOutbound: async (connection, options) => (await load()).secureOutbound(connection, options),
  }
}
