import { optionNames, waitNames } from '@mosaik/core'
import type { OptionNames, WaitOptions } from '@mosaik/core'
import type {
  BackoffOptions, ConsumerOptions, PeerCondition, ProducerOptions, StreamDefaults, StreamsOptions,
} from './types.ts' // prettier-ignore

const BACKOFF = optionNames<BackoffOptions>('backoff', { initial: true, factor: true, max: true, jitter: true, giveUpAfter: true })
const CONDITION = optionNames<PeerCondition>('onlineWhen', { minimumOf: true, tags: true, where: true })

export const CONDITION_WAIT: OptionNames = optionNames<PeerCondition & WaitOptions>(
  'a wait for peers',
  { minimumOf: true, tags: true, where: true, signal: true },
  waitNames.instead,
)

export const STREAMS_OPTIONS: OptionNames = optionNames<StreamsOptions>('streams', { backoff: BACKOFF })

export const PRODUCER: OptionNames = optionNames<ProducerOptions<unknown>>('streams.produce', {
  onlineWhen: CONDITION,
  require: true,
  requireTicket: true,
  bufferSize: true,
  maxConsumers: true,
  lagging: true,
  undelivered: true,
})

export const CONSUMER: OptionNames = optionNames<ConsumerOptions<unknown>>('streams.consume', {
  require: true,
  requireTicket: true,
  onlineWhen: CONDITION,
  where: true,
  bufferSize: true,
  backoff: BACKOFF,
  includeLocal: true,
})

export const DEFAULTS: OptionNames = optionNames<StreamDefaults<unknown>>('defineStream', {
  version: true,
  require: true,
  requireTicket: true,
  onlineWhen: CONDITION,
  producer: PRODUCER,
  consumer: CONSUMER,
})
