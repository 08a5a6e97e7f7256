/** A state machine: the same commands in the same order lead to the same state. Each member has its own copy. */
export function counter() {
  let total = 0
  return {
    name: 'counter',
    apply: (by: number) => (total += by), // changes the state and returns a reply
    query: (unit: string) => `${total} ${unit}`, // only reads
    snapshot: () => total, // the whole state, for members that join later
    install: (state: number) => void (total = state),
  }
}
