import type { NextConfig } from 'next'

export default {
  serverExternalPackages: ['mosaik'],
  output: 'standalone',
  outputFileTracingIncludes: { '/*': ['node_modules/@chainsafe/libp2p-quic-*/*'] },
} satisfies NextConfig
