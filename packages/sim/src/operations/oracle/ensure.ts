/** Returns the value of a key, which `create` makes if the map has none. */
export function ensure<K, V>(map: Map<K, V>, key: K, create: () => V): V {
  if (!map.has(key)) map.set(key, create())
  return map.get(key) as V
}
