import { writeFile } from 'node:fs/promises'
import { Option } from '@mosaik/cli'
import type { ProgramCommand } from '@mosaik/cli'
import { createCollateralStore } from '@mosaik/tee'
import { fileOperand, readEvidence } from '../input.ts'
import { sourcesAt, urlFlag } from '../online.ts'

export const collateralCommand: ProgramCommand<{ file: string; out: string; url?: string }> = {
  name: 'collateral',
  description: 'Fetches the collateral needed to verify this evidence, for hosts without a network.',
  isLocal: true,
  operands: [fileOperand()],
  flags: [new Option('--out <bundle>', 'file to write').makeOptionMandatory(), urlFlag()],
  async main({ options, signal, output, logger }) {
    const { evidence } = await readEvidence(options.file)
    await using store = await createCollateralStore({ sources: sourcesAt(options.url), logger })
    await store.fetch(evidence, { signal })
    await writeFile(options.out, store.export())
    output.say(`wrote ${options.out}, with collateral for ${evidence.platform} hosts of this type`)
    output.event('fetched', { platform: evidence.platform, bundle: options.out })
  },
}
