import { createNetwork, defineMap } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
const accounts = network.database('bank').writer(defineMap<string, number>('accounts'))
await accounts.set('ann', 10)

async function payBob(amount: number): Promise<boolean> {
  const { result } = await accounts.transaction((tx) => {
    const balance = tx.get('ann') ?? 0
    if (balance < amount) return false
    tx.set('ann', balance - amount)
    tx.set('bob', (tx.get('bob') ?? 0) + amount)
    return true
  })
  return result
}

await Promise.all([payBob(7), payBob(7)]) // only one of them finds enough money
console.log(Object.fromEntries(accounts)) // { ann: 3, bob: 7 }
