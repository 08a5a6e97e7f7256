/** The module that the tests pass to `--machines`. */
export function createLedger() {
  let total = 0
  return {
    name: 'ledger',
    apply: (by: number) => (total += by),
    query: () => total,
    snapshot: () => total,
    install: (state: number) => void (total = state),
  }
}

// oxlint-disable-next-line import/no-default-export -- `--machines` reads it
export default [createLedger]
