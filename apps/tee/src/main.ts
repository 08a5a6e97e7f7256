#!/usr/bin/env node
/**
 * The `mosaik-tee` program: produces, inspects and verifies attestation evidence, fetches collateral, and builds guest
 * images.
 */
import { runProgram } from '@mosaik/cli'
import type { Program } from '@mosaik/cli'
import { collateralCommand } from './commands/collateral.ts'
import { imageCommand } from './commands/image.ts'
import { inspectCommand } from './commands/inspect.ts'
import { quoteCommand } from './commands/quote.ts'
import { verifyCommand } from './commands/verify.ts'

const program: Program = {
  name: 'mosaik-tee',
  description: 'Inspects and verifies evidence of trusted execution environments: Intel TDX, AMD SEV-SNP, Arm CCA.',
  commands: [inspectCommand, verifyCommand, collateralCommand, quoteCommand, imageCommand],
}

await runProgram(program)
