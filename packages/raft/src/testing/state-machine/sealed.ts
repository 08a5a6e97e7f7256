/** A replacement for a nondeterministic property of a global object. */
interface Override {
  readonly owner: object
  readonly name: string
  readonly value: unknown
}

// Lint rules forbid these globals elsewhere. They are accessed here only to detect whether a state machine uses them.
// oxlint-disable-next-line no-restricted-globals
const world = globalThis as unknown as { Date: DateConstructor; Math: object; performance: object; crypto: object }

/** The first nondeterministic API that the running code has used. */
let touched: string | undefined

function refusal(what: string): () => never {
  return () => {
    touched ??= what
    throw new Error(`${what} is not deterministic, so a state machine must not use it`)
  }
}

function refuse(owner: object, name: string, what: string): Override {
  return { owner, name, value: refusal(what) }
}

/** A `Date` that refuses to read the clock. Constructing a date from an explicit time is deterministic, and allowed. */
const fixedDates = new Proxy(world.Date, {
  construct: (target, args, newTarget) => (args.length === 0 ? refusal('new Date()')() : Reflect.construct(target, args, newTarget)),
  apply: refusal('Date()'),
  get: (target, name, receiver) => (name === 'now' ? refusal('Date.now()') : Reflect.get(target, name, receiver)),
})

const OVERRIDES: readonly Override[] = [
  { owner: world, name: 'Date', value: fixedDates },
  refuse(world.Math, 'random', 'Math.random()'),
  refuse(world.performance, 'now', 'performance.now()'),
  refuse(world.crypto, 'getRandomValues', 'crypto.getRandomValues()'),
  refuse(world.crypto, 'randomUUID', 'crypto.randomUUID()'),
  ...['setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'fetch'].map((name) => refuse(world, name, `${name}()`)),
]

/**
 * Runs synchronous `work` with the platform's clock, randomness and timers replaced by functions that throw. In the
 * result, `touched` names the first such API that `work` used, even if `work` caught the error.
 */
export function sealed<T>(work: () => T): { readonly touched: string | undefined; readonly value?: T; readonly error?: unknown } {
  const before = OVERRIDES.map(({ owner, name }) => Object.getOwnPropertyDescriptor(owner, name))
  touched = undefined
  try {
    for (const { owner, name, value } of OVERRIDES) Object.defineProperty(owner, name, { value, configurable: true, writable: true })
    const value = work()
    return { touched, value }
  } catch (error) {
    return { touched, error: error ?? new Error('null or undefined was thrown') }
  } finally {
    for (const [i, { owner, name }] of OVERRIDES.entries()) {
      const own = before[i]
      if (own === undefined) Reflect.deleteProperty(owner, name)
      else Object.defineProperty(owner, name, own)
    }
  }
}
