import { defineConfig } from 'rolldown'
import { dts } from 'rolldown-plugin-dts'
import license from 'rollup-plugin-license'
import { lean, portable } from '../../tools/portable-build.ts'

const shared = {
  input: 'src/index.ts',
  platform: 'node',
  external: /^@mosaik\//,
  output: { dir: 'dist', chunkFileNames: 'chunks/[name]-[hash].js' },
} as const

/** One bundle with libp2p inside: it loads faster than a thousand modules, and installs nothing but QUIC's binary. */
export default defineConfig([
  {
    ...shared,
    ...portable,
    plugins: [...portable.plugins, license({ thirdParty: { output: 'dist/THIRD-PARTY-LICENSES.txt' } })],
    output: { ...shared.output, ...lean, cleanDir: true },
  },
  { ...shared, plugins: [dts({ generator: 'oxc', dtsOnly: true })] },
])
