import type { NetworkInvariant } from '../world/network-sim.ts'
import { accounts } from './accounts.ts'
import { admission } from './admission.ts'
import { advertised } from './advertised.ts'
import { bounds } from './bounds.ts'
import { catalogs } from './catalogs.ts'
import { closeReasons, protocolKept } from './close-reasons.ts'
import { criteria } from './criteria.ts'
import { dates } from './dates.ts'
import { departures } from './departures.ts'
import { events } from './events.ts'
import { gaps } from './gaps.ts'
import { gauges } from './gauges.ts'
import { graceful } from './graceful.ts'
import { networks } from './networks.ts'
import { online } from './online.ts'
import { order } from './order.ts'
import { progress } from './progress.ts'
import { reading } from './reading.ts'
import { settled } from './settled.ts'
import { syncing } from './syncing.ts'
import { truth } from './truth.ts'
import { versions } from './versions.ts'

/** The safety invariants, which must hold at every moment. The liveness goals are in `liveness.ts`. */
export const NETWORK_INVARIANTS: readonly NetworkInvariant[] = [
  order, gaps, accounts, reading, criteria, admission, closeReasons, protocolKept, graceful, bounds, online,
  versions, departures, dates, networks, truth, events, catalogs, syncing, advertised,
  settled, progress, gauges,
] // prettier-ignore
