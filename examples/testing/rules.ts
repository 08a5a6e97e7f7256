import type { ApplyContext } from 'mosaik'
import { simGroup } from 'mosaik/raft/testing'

function account() {
  let balance = 0
  return {
    name: 'account',
    rulesVersion: 1,
    apply(amount: number, { rulesVersion = 0 }: ApplyContext) {
      if (rulesVersion >= 1 && balance + amount < 0) return 'refused' // version 0 allows an overdraft
      return (balance += amount)
    },
    query: () => balance,
    snapshot: () => balance,
    install: (state: number) => void (balance = state),
  }
}

await using cluster = await simGroup({ machine: account, seed: 1 })
const { group } = await cluster.settled()
await cluster.run(async () => {
  console.log((await group.execute(-5)).reply)
  await group.upgrade()
  console.log((await group.execute(-5)).reply)
})
