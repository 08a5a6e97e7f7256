import { conditionNames } from '@mosaik/discovery/internal'
import { optionNames, type OptionNames } from '@mosaik/core/internal'
import type {
  BackoffOptions, ConsumerOptions, ProducerOptions, StreamDefaults, StreamsOptions,
} from './types.ts' // prettier-ignore

const BACKOFF = optionNames<BackoffOptions>('backoff', { initial: true, factor: true, max: true, jitter: true, giveUpAfter: true })

export const STREAMS_OPTIONS: OptionNames = optionNames<StreamsOptions>('streams', { backoff: BACKOFF })

export const PRODUCER: OptionNames = optionNames<ProducerOptions<unknown>>('streams.produce', {
  onlineWhen: conditionNames,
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
  onlineWhen: conditionNames,
  where: true,
  bufferSize: true,
  backoff: BACKOFF,
  includeLocal: true,
})

export const DEFAULTS: OptionNames = optionNames<StreamDefaults<unknown>>('defineStream', {
  version: true,
  require: true,
  requireTicket: true,
  onlineWhen: conditionNames,
  producer: PRODUCER,
  consumer: CONSUMER,
})
