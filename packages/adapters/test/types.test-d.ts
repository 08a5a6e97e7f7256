import fastifyRateLimit from '@fastify/rate-limit'
import fastifySession from '@fastify/session'
import type { Network } from '@mosaik/node'
import { setDefaultBackendFactory } from 'bullmq'
import { rateLimit } from 'express-rate-limit'
import session from 'express-session'
import Fastify from 'fastify'
import type { PubSubEngine } from 'graphql-subscriptions'
import { Keyv } from 'keyv'
import type { KeyvStoreAdapter } from 'keyv-5'
import type { RateLimiterAbstract } from 'rate-limiter-flexible'
import { Server } from 'socket.io'
import { createStorage } from 'unstorage'
import { bullmqBackend } from '../src/bullmq.ts'
import { graphqlPubSub } from '../src/graphql-subscriptions.ts'
import { keyvStore } from '../src/keyv.ts'
import { fastifyRateLimitStore } from '../src/rate-limit.ts'
import { rateLimitStore } from '../src/rate-limit.ts'
import { RateLimiterMosaik } from '../src/rate-limiter-flexible.ts'
import { sessionStore } from '../src/session.ts'
import { createAdapter } from '../src/socket.io.ts'
import { unstorageDriver } from '../src/unstorage.ts'

// The pages in docs/adapters begin with lines of this file.
declare const network: Network
declare const secret: string
const [db, fastify, io] = [network.database('app'), Fastify(), new Server()]

setDefaultBackendFactory(bullmqBackend(db))
session({ secret, store: sessionStore(db) })
fastify.register(fastifySession, { secret, store: sessionStore(db) })
rateLimit({ limit: 100, store: rateLimitStore(db) })
fastify.register(fastifyRateLimit, { max: 100, store: fastifyRateLimitStore(db) })
new Keyv({ store: keyvStore(db) })
new Keyv({ store: keyvStore(db, { name: 'revoked', maxBytes: Infinity, reads: 'strong' }), throwOnErrors: true })
keyvStore(Promise.resolve(network.collections)) satisfies KeyvStoreAdapter
createStorage({ driver: unstorageDriver(db) })
const limiter = new RateLimiterMosaik({ storeClient: db, points: 10, duration: 60 })
limiter satisfies RateLimiterAbstract
io.adapter(createAdapter(network))
const pubsub = graphqlPubSub(network)
pubsub satisfies PubSubEngine

// @ts-expect-error A store needs a database.
sessionStore(network)
// @ts-expect-error The payload has another type.
await graphqlPubSub<{ count: number }>(network).publish('count', 'one')
