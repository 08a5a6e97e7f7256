/** Returns the value of a key. If the key is missing, first stores the result of `create` under it. */
export function ensure<K, V>(map: Map<K, V>, key: K, create: () => V): V {
  if (!map.has(key)) map.set(key, create())
  return map.get(key) as V
}
