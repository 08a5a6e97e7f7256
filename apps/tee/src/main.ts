#!/usr/bin/env node
/**
 * The `mosaik-tee` program: produces, inspects and verifies attestation evidence, fetches collateral, and builds guest
 * images.
 */
import { runProgram } from '@mosaik/cli'
import type { Program } from '@mosaik/cli'
import { collateral } from './commands/collateral.ts'
import { image } from './commands/image.ts'
import { inspect } from './commands/inspect.ts'
import { quote } from './commands/quote.ts'
import { verify } from './commands/verify.ts'

const program: Program = {
  name: 'mosaik-tee',
  description: 'Inspects and verifies evidence of trusted execution environments: Intel TDX, AMD SEV-SNP, Arm CCA.',
  commands: [inspect, verify, collateral, quote, image],
}

await runProgram(program)
