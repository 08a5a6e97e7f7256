import type { NatsServer } from '../nats-server.ts'
import { QUIC, TLS } from '../listen.ts'
import { fixed, short } from '../stats.ts'
import type { Settings, Table } from '../table.ts'
import { echoFlow, natsFlow, rawFlow, streamFlow } from './flows.ts'
import type { Flow } from './flows.ts'
import { goal } from './groups/goals.ts'
import { interleaved, mid, ratio } from './interleave.ts'

const NATS = 'NATS core'
const PACED = 1_000

const rateOf = (flow: Flow): number => flow.rate
const cpuOf = (flow: Flow): number => flow.senderCpu + flow.receiverCpu
const byNats = (flows: ReadonlyMap<string, readonly Flow[]>, row: string): number => ratio(flows.get(row) ?? [], flows.get(NATS), rateOf)

export const oneToOne: { readonly title: string; run(settings: Settings, nats: NatsServer | undefined): Promise<Table> } = {
  title: 'Throughput, one producer to one consumer',
  async run({ runs, ms }, nats) {
    const bare = { QUIC: 'bare QUIC, 64 KiB writes', TLS: 'bare TLS, 64 KiB writes' }
    const flows = await interleaved(
      this.title,
      {
        [bare.QUIC]: (row) => rawFlow(row, QUIC, ms),
        'streams, bytes, QUIC': (row) => streamFlow(row, { listen: QUIC, items: 'bytes', consumers: 1 }, ms),
        'streams, objects, QUIC': (row) => streamFlow(row, { listen: QUIC, items: 'objects', consumers: 1 }, ms),
        ...(nats !== undefined && { [NATS]: (row: string) => natsFlow(row, nats.port, 1, ms) }),
        [bare.TLS]: (row) => rawFlow(row, TLS, ms),
        'streams, bytes, TLS': (row) => streamFlow(row, { listen: TLS, items: 'bytes', consumers: 1 }, ms),
        'streams, objects, TLS': (row) => streamFlow(row, { listen: TLS, items: 'objects', consumers: 1 }, ms),
      },
      runs,
    )
    const rows = [...flows].map(([name, runsOf]) => {
      const floor = flows.get(name.includes('TLS') ? bare.TLS : bare.QUIC)
      const isPeer = name === NATS
      return [
        name,
        short(mid(runsOf, rateOf)),
        isPeer ? '–' : fixed(ratio(runsOf, floor, rateOf), 2),
        fixed(ratio(runsOf, flows.get(NATS), rateOf), 2),
        isPeer ? '–' : fixed(mid(runsOf, cpuOf), 2),
        isPeer ? '–' : fixed(ratio(floor ?? [], runsOf, cpuOf), 2),
      ]
    })
    return {
      title: this.title,
      head: ['1 → 1, 256 B', 'items/s', '× bare stream', '× NATS', 'CPU µs/item, both ends', 'bare ÷ this, CPU'],
      rows,
      goals: [goal('more', 'bytes ÷ NATS', byNats(flows, 'streams, bytes, TLS'), [0.7, 4])],
      note: 'Floors beside the bare stream: 0.8 for bytes, 0.5 for objects.',
    }
  },
}

export const latency: typeof oneToOne = {
  title: 'Latency',
  async run({ runs, ms }, nats) {
    const flows = await interleaved(
      this.title,
      {
        'bare TLS, one way': (row) => rawFlow(row, TLS, ms, PACED),
        'bare TLS, echo (round trip)': (row) => echoFlow(row, TLS, PACED, ms),
        'streams, one way, TLS': (row) => streamFlow(row, { listen: TLS, items: 'bytes', consumers: 1, perSecond: PACED }, ms),
        'streams, one way, QUIC': (row) => streamFlow(row, { listen: QUIC, items: 'bytes', consumers: 1, perSecond: PACED }, ms),
        ...(nats !== undefined && { [`${NATS}, one way`]: (row: string) => natsFlow(row, nats.port, 1, ms, PACED) }),
      },
      runs,
    )
    const rows = [...flows].map(([name, runsOf]) => [
      name,
      fixed(
        mid(runsOf, (flow) => flow.p50),
        3,
      ),
      fixed(
        mid(runsOf, (flow) => flow.p99),
        3,
      ),
    ])
    const p50 = ratio(flows.get('streams, one way, TLS') ?? [], flows.get(`${NATS}, one way`), (flow) => flow.p50)
    const goals = [goal('less', 'p50 ÷ NATS', p50, [undefined, 0.9])]
    return { title: this.title, head: ['1 000 items/s, 256 B', 'p50 ms', 'p99 ms'], rows, goals }
  },
}

export const fanOut: typeof oneToOne = {
  title: 'Fan-out, one producer to eight consumers',
  async run({ runs, ms }, nats) {
    const flows = await interleaved(
      this.title,
      {
        'streams, bytes, TLS': (row) => streamFlow(row, { listen: TLS, items: 'bytes', consumers: 8 }, ms),
        'streams, bytes, QUIC': (row) => streamFlow(row, { listen: QUIC, items: 'bytes', consumers: 8 }, ms),
        ...(nats !== undefined && { [NATS]: (row: string) => natsFlow(row, nats.port, 8, ms) }),
      },
      runs,
    )
    const rows = [...flows].map(([name, runsOf]) => [
      name,
      short(mid(runsOf, rateOf)),
      fixed(ratio(runsOf, flows.get(NATS), rateOf), 2),
      fixed(
        mid(runsOf, (flow) => flow.senderCpu),
        2,
      ),
      fixed(
        mid(runsOf, (flow) => flow.receiverCpu),
        2,
      ),
      fixed(
        mid(runsOf, (flow) => flow.senderCpu / flow.receiverCpu),
        2,
      ),
      fixed(mid(runsOf, (flow) => flow.senderRss) / 2 ** 20, 0),
    ])
    return {
      title: this.title,
      head: ['1 → 8, 256 B', 'deliveries/s', '× NATS', 'producer CPU µs/delivery', 'consumer CPU µs/delivery', 'ratio', 'producer MiB'],
      rows,
      note: 'The producer may take 1.3 times the CPU time of one consumer per delivery. For NATS the sender is the publisher alone, without its server.',
    }
  },
}
