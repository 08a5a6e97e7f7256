/** An attested member of a ledger, in a process of its own. Its parent calls `commands`, and gets each acknowledged write. */
import { type ApplyContext, createNetwork, groupKey } from '@mosaik/node'
import { attest, teeValidator } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'

const { image, accepts, rulesVersion, vendor, dataDir, bootstrap } = JSON.parse(process.argv[2]!)
const tee = createMockTee({ vendor: Buffer.from(vendor, 'hex'), measurements: { rtmr1: image } })
const policyOf = (images: string[]) => ({ tdx: { measurements: images.map((rtmr1) => ({ rtmr1 })), roots: tee.roots } })
const requireTicket = teeValidator({ id: 'ledger guests', ...policyOf(accepts), collateral: tee.collateral })
const network = await createNetwork('ledger', {
  listen: ['127.0.0.1:0'],
  zeroConfig: false,
  replicas: 3,
  bootstrap,
  dataDir,
  logger: false,
})
await attest(network.discovery, { provider: tee.provider })

let entries: string[] = []
const machine = {
  name: 'ledger',
  rulesVersion,
  apply(command: string, { rulesVersion: rules = 0 }: ApplyContext): string {
    entries.push(`${command} under rules ${rules}`)
    return entries.at(-1)!
  },
  query: (_: null) => [...entries],
  snapshot: () => [...entries],
  install: (saved: string[]) => void (entries = [...saved]),
}
const group = network.groups.join({
  key: groupKey('the ledger'),
  requireTicket,
  machine,
  ...(!dataDir && { preference: 'observer' as const }),
})

let writers: Promise<void>[] = []
let isWriting = true
async function write(writer: number): Promise<void> {
  for (let n = 0; ; n++) {
    const start = performance.now()
    const { reply } = await group.execute(`${process.pid}.${writer}.${n}`, { timeout: '1m' })
    process.send!({ acknowledged: reply, ms: performance.now() - start })
    if (!isWriting) return
  }
}

const commands: Record<string, (argument: never) => unknown> = {
  address: () => network.local.addresses[0],
  ready: () => network.ready(),
  whyNotReady: () => network.whyNotReady().join(),
  write: () => void (writers = [0, 1, 2, 3].map(write)),
  rest: () => {
    isWriting = false
    return Promise.all(writers)
  },
  accept: (images: string[]) => requireTicket.update(policyOf(images)),
  upgrade: () => group.upgrade(),
  dropped: () => group.bonds.until(({ length }) => length === 0),
  held: () => entries.length,
  entries: () => group.query(null, { consistency: 'strong' }).then(() => entries),
  close: () => network.close(),
}
process.on('message', ([name, argument]: [string, never]) => {
  void Promise.resolve(commands[name]!(argument)).then((result) => process.send!({ result }))
})
process.on('disconnect', () => process.exit())
