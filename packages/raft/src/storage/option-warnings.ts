import { warnUnknownOptions } from '@mosaik/core'
import type { OptionNames } from '@mosaik/core'
import { systemLogger } from '@mosaik/core/system'
import type { OpenOptions } from './types.ts'

/** Warns of options of a store that do not exist. A store is made before its node, so this waits for the logger that `open` is given. */
export function warnOfOptions(names: OptionNames, given: unknown, { logger = systemLogger }: OpenOptions): void {
  warnUnknownOptions(logger, names, given)
}
