/** Returns `groups` with another `join`. Its other methods stay bound to it, because they use private fields. */
export function withJoin<T extends object>(groups: T, join: unknown): T {
  return new Proxy(groups, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name)
      if (name === 'join') return join
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
}
