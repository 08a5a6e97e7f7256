import { InvalidArgumentError, Option } from '@mosaik/cli'
import type { ProgramCommand } from '@mosaik/cli'
import { tsmProvider } from '@mosaik/tee'

const REPORT_DATA_DIGITS = 128

export const quoteCommand: ProgramCommand<{ reportData: Uint8Array }> = {
  name: 'quote',
  description: 'Writes evidence of this host to the standard output.',
  isLocal: true,
  flags: [new Option('--report-data <hex>', '64 bytes to include in the evidence').argParser(bytes).default(new Uint8Array(64), 'zeros')],
  async main({ options, signal }) {
    const { report } = await (await tsmProvider()).quote(options.reportData, { signal })
    process.stdout.write(report)
  },
}

function bytes(text: string): Uint8Array {
  if (text.length === REPORT_DATA_DIGITS && /^[0-9a-f]+$/i.test(text)) return Buffer.from(text, 'hex')
  throw new InvalidArgumentError(`Pass ${REPORT_DATA_DIGITS} hex digits.`)
}
