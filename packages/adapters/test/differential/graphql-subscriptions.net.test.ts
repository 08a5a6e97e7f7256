import { RedisPubSub } from 'graphql-redis-subscriptions'
import { sized } from '../../../../tools/test/time.ts'
import { graphqlPubSub } from '../../src/graphql-subscriptions.ts'
import { onMosaik, onRedis } from './broadcasts.ts'
import { isIntended } from './differences.ts'
import { differential } from './driver.ts'

const unless = (subject, ...values) => (isIntended('GraphQL', subject) ? [] : values)

const TRIGGERS = ['a', 'b', 'ab', 'a.b', 'a.b.c', 'a-', 'ü', '*', '>', '7', 7, 1.5, 'a'.repeat(300)]
const PATTERN_PARTS = ['*', '*', '?', 'a', 'b', '.', '[ab]', '[^a]', '[c-a]', '[0-9]', String.raw`\*`, String.raw`[\-.]`, 'ü', '[b']
const PAYLOADS = [
  [0, -1.5, NaN, '', 'ü😀', '{"a":1}', true, null, new Date(1_234), new Map([[1, 2]]), [1, undefined], 1n],
  [{ a: undefined, b: { at: new Date(0) } }, { secret: 1, toJSON: () => 'shown' }, JSON.parse('{"__proto__":{"a":1}}')],
  unless('binary data', Buffer.of(1), { file: Buffer.of(1) }),
  unless('undefined as a payload', undefined),
].flat()

const serializer = (value) => (typeof value === 'bigint' ? `big ${value}` : JSON.stringify({ wrapped: value }))
const deserializer = (message, context) => [JSON.parse(message), Buffer.isBuffer(message), context]
const reviver = (_, value) => (typeof value === 'string' && value.startsWith('1970') ? new Date(value) : value)
const triggerTransform = (trigger, { suffix = '' }) => `${trigger}${suffix}`
const SETTINGS = [{}, { serializer, deserializer }, { reviver, triggerTransform }, { serializer, reviver }, { deserializer }]

/** Each replica has an engine for each of `SETTINGS`. Each method returns what every subscription has received. */
function sideOf({ all, settle }) {
  const subscriptions = []
  const methods = {
    async subscribe(engine, trigger, options) {
      const heard = []
      const id = await engine.subscribe(trigger, (payload) => heard.push(payload), options)
      subscriptions.push({ heard, end: () => engine.unsubscribe(id) })
    },
    iterate(engine, method, triggers, options) {
      const [heard, iterator] = [[], engine[method](triggers, options)]
      subscriptions.push({ heard, end: () => iterator.return() })
      void Array.fromAsync(iterator, (payload) => heard.push(payload)).then(() => heard.push('done'))
    },
    async end(_, index) {
      const { end, hasEnded } = subscriptions[index] ?? {}
      if (end === undefined || (hasEnded && isIntended('GraphQL', 'unsubscribe with an unknown id'))) return
      subscriptions[index].hasEnded = true
      await end()
    },
    async publish(engine, messages) {
      for (const [trigger, payload] of messages) await engine.publish(trigger, payload)
    },
  }
  const observe =
    (method) =>
    async (replica, setting, ...args) => {
      await settle(method(all[replica][setting], ...args))
      return subscriptions.map(({ heard }) => heard.splice(0))
    }
  return Object.fromEntries(Object.entries(methods).map(([name, method]) => [name, observe(method)]))
}

differential('GraphQL', { seeds: sized(1, 200), calls: sized(200, 60) }, async (run) => {
  const { below, pick } = run.random
  const mosaik = sideOf(await onMosaik(run, (node) => SETTINGS.map((options) => graphqlPubSub(node, options))))
  const redis = sideOf(
    await onRedis(run, (publisher, connect) =>
      SETTINGS.map((options) => new RedisPubSub({ ...options, publisher, subscriber: connect() })),
    ),
  )
  let count = 0
  const some = (create) => Array.from({ length: 1 + below(3) }, create)
  // RedisPubSub confuses a pattern with a trigger of the same text.
  const patternOf = (text) => (TRIGGERS.includes(text) || !/[*?[]/.test(text) ? `${text}*` : text)
  const subscription = () =>
    below(2) === 0
      ? [() => patternOf(some(() => pick(PATTERN_PARTS)).join('')), { pattern: true }]
      : [() => pick([String, ...unless('a subscription to a number', (trigger) => trigger)])(pick(TRIGGERS)), pick([{}, { suffix: '.b' }])]
  const argumentsOf = {
    subscribe: ([trigger, options] = subscription()) => (count++, [trigger(), options]),
    iterate: ([trigger, options] = subscription()) => {
      count++
      return [
        pick(['asyncIterator', 'asyncIterableIterator']),
        pick([String(trigger()), options.pattern ? [trigger()] : some(trigger)]),
        options,
      ]
    },
    end: () => [below(count)],
    publish: () => [some(() => [pick(TRIGGERS), pick(PAYLOADS)])],
  }
  const next = () => {
    const name = pick([...Object.keys(argumentsOf), 'publish', 'publish'])
    return [name, below(3), below(SETTINGS.length), ...argumentsOf[name]()]
  }
  return { mosaik, redis, next }
})
