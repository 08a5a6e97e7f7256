import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { DatabaseOptions, Network } from '@mosaik/node'
import { invalidOption } from './errors.ts'

/** The exports of the module that `--setup` names. */
export interface Setup {
  /** Returns the options of a database or standalone collection. Commands other than `serve` use only `requireTicket`. */
  options?(name: string): DatabaseOptions | undefined
  /** May give the node its tickets. */
  start?(network: Network): unknown
}

export async function loadSetup(file: string): Promise<Setup> {
  const loaded = (await import(pathToFileURL(resolve(file)).href).catch((error: unknown) => {
    throw invalidOption(`--setup ${file} cannot be loaded: ${error instanceof Error ? error.message : String(error)}`)
  })) as Setup
  const exported = [typeof loaded.options, typeof loaded.start].filter((type) => type !== 'undefined')
  if (exported.length > 0 && exported.every((type) => type === 'function')) return loaded
  throw invalidOption(`--setup ${file} must export the function options(name), start(network), or both`)
}
