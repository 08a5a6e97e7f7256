import type { RendezvousTable } from '@mosaik/core'
import { check, dialAddresses, optionNames, type OptionNames } from '@mosaik/core/internal'
import { MAX_ABOUT_TEXT } from './logic/catalog/about.ts'
import { MAX_TAGS } from './wire/limits.ts'
import type { AboutOptions, DhtOptions, DiscoveryOptions } from './types.ts'

const MAX_BOOTSTRAP = 64
const MAX_DURATION = 24 * 60 * 60 * 1000
const DHT_INTERVAL = 60_000

export interface DhtConfig {
  readonly table: RendezvousTable
  readonly interval: number
}

/** The validated options of discovery, with defaults filled in. Durations are in milliseconds. */
export interface DiscoveryConfig {
  readonly bootstrap: readonly string[]
  readonly tags: readonly string[]
  readonly announceInterval: number
  readonly announceJitter: number
  readonly purgeAfter: number
  readonly maxTimeDrift: number
  readonly eventsBacklog: number
  readonly dht: DhtConfig | undefined
  readonly rttProbeInterval: number
  readonly maxRtt: number | undefined
  /**
   * Settings for the human-readable information in this node's catalog entry: its label, its version, and the names of
   * its streams and groups. Undefined if the node publishes none of it.
   */
  readonly about: AboutConfig | undefined
  readonly hidden: boolean
  readonly announceAfter: number
}

export interface AboutConfig {
  readonly label: string | undefined
  readonly version: string | undefined
  readonly names: boolean
}

const DHT = optionNames<DhtOptions>('discovery.dht', { bootstrap: true, serve: true, interval: true })

export const DISCOVERY: OptionNames = optionNames<DiscoveryOptions>('discovery', {
  bootstrap: true,
  tags: true,
  announceInterval: true,
  announceJitter: true,
  purgeAfter: true,
  maxTimeDrift: true,
  eventsBacklog: true,
  dht: DHT,
  rttProbeInterval: true,
  maxRtt: true,
  about: optionNames<AboutOptions>('discovery.about', { label: true, version: true, names: true }),
  hidden: true,
  announceAfter: true,
})

/** Validates the options. Throws `ERR_INVALID_OPTION` with the option's name, its value and the allowed values. */
export function readOptions(given: DiscoveryOptions | undefined): DiscoveryConfig {
  const options = check.options('options', given)
  return {
    bootstrap: check.list('bootstrap', options.bootstrap, checkDialTarget, { max: MAX_BOOTSTRAP }),
    tags: checkTags('tags', options.tags),
    announceInterval: check.duration('announceInterval', options.announceInterval, { min: 10, max: MAX_DURATION, default: 15_000 }),
    announceJitter: check.number('announceJitter', options.announceJitter, { min: 0, max: 1, default: 0.5 }),
    purgeAfter: check.duration('purgeAfter', options.purgeAfter, { min: 10, max: MAX_DURATION, default: 300_000 }),
    maxTimeDrift: check.duration('maxTimeDrift', options.maxTimeDrift, { max: MAX_DURATION, default: 10_000 }),
    eventsBacklog: check.integer('eventsBacklog', options.eventsBacklog, { min: 1, max: 2 ** 20, default: 100 }),
    dht: readDht(options.dht),
    rttProbeInterval: check.duration('rttProbeInterval', options.rttProbeInterval, { min: 10, max: MAX_DURATION, default: 30_000 }),
    maxRtt: check.duration('maxRtt', options.maxRtt, { max: MAX_DURATION, default: undefined }),
    about: options.about === false ? undefined : readAboutOptions(options.about),
    hidden: check.boolean('hidden', options.hidden, { default: false }),
    announceAfter: check.duration('announceAfter', options.announceAfter, { max: MAX_DURATION, default: 0 }),
  }
}

/** Validates a dial target: an address, or a peer id whose addresses are looked up. */
export function checkDialTarget(name: string, value: unknown): string {
  return check.target(name, value)
}

/** Validates one tag or a list of tags. */
export function checkTags(name: string, value: unknown): string[] {
  return check.list(name, value, (item, text) => check.text(item, text as string), { max: MAX_TAGS })
}

function readAboutOptions(about: AboutOptions | undefined): AboutConfig {
  const { label, version, names } = check.options('about', about)
  return {
    label: check.text('about.label', label, { max: MAX_ABOUT_TEXT, default: undefined }),
    version: check.text('about.version', version, { max: MAX_ABOUT_TEXT, default: undefined }),
    names: check.boolean('about.names', names, { default: true }),
  }
}

function tableAddresses(name: string, value: unknown): string[] {
  return dialAddresses(check.target(name, value)).map((address) => check.address(name, address))
}

function readDht(dht: DiscoveryOptions['dht']): DhtConfig | undefined {
  if (dht === undefined || dht === false) return undefined
  if (dht === 'public') return { table: { kind: 'public' }, interval: DHT_INTERVAL }
  if (typeof dht !== 'object' || dht === null || Array.isArray(dht)) return check.oneOf('dht', dht, [false, 'public']) as never
  const bootstrap = check.list('dht.bootstrap', dht.bootstrap, tableAddresses, { max: MAX_BOOTSTRAP }).flat()
  const serve = check.boolean('dht.serve', dht.serve, { default: true })
  const interval = check.duration('dht.interval', dht.interval, { min: 1000, max: MAX_DURATION, default: DHT_INTERVAL })
  return { table: { kind: 'private', bootstrap, serve }, interval }
}
