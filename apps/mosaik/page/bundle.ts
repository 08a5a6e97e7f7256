import { join } from 'node:path'
import { rolldown } from 'rolldown'
import type { InputOptions, OutputOptions } from 'rolldown'

/** The rolldown options that bundle the page into one file. */
export const page: InputOptions & { readonly output: OutputOptions } = {
  input: join(import.meta.dirname, 'main.tsx'),
  platform: 'browser',
  moduleTypes: { '.css': 'text' },
  transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  tsconfig: false,
  output: { minify: true },
}

/** Bundles the page in memory. Used in a checkout, where nothing is built. */
export async function bundlePage(): Promise<string> {
  const { output: options, ...input } = page
  await using bundle = await rolldown(input)
  const { output } = await bundle.generate(options)
  return output[0].code
}
