import { defineConfig } from 'rolldown'
import license from 'rollup-plugin-license'
import { withNotices } from '../../tools/build/notices.ts'
import { page } from './page/bundle.ts'

/** Bundles the page into `dist`, next to the module that serves it. */
export default defineConfig({
  ...page,
  plugins: [withNotices(license, 'dist/ui/page-licenses.txt')],
  output: { ...page.output, file: 'dist/ui/page.js' },
})
