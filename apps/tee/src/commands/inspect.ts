import type { ProgramCommand } from '@mosaik/cli'
import { inspectEvidence } from '@mosaik/tee'
import { fileOperand, readEvidence } from '../input.ts'
import { printFields } from '../table.ts'

export const inspectCommand: ProgramCommand<{ file: string }> = {
  name: 'inspect',
  description: 'Shows the contents of evidence without verifying it.',
  isLocal: true,
  operands: [fileOperand()],
  async main({ options, output }) {
    const { evidence } = await readEvidence(options.file)
    printFields(output, 'inspected', { ...inspectEvidence(evidence.report) })
  },
}
