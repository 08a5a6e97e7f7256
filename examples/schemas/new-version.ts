import { createNetwork, defineMap } from 'mosaik'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
const inEuros = db.writer(defineMap<string, number>('accounts'))
const inCents = db.writer(defineMap<string, number>('accounts', undefined, { version: 2 }))

async function deposit(name: string, euros: number, { move }: { move: boolean }): Promise<void> {
  await db.transaction((tx) => {
    const old = tx.in(inEuros).get(name) ?? 0
    const cents = tx.in(inCents).get(name)
    if (cents === undefined && !move) return tx.in(inEuros).set(name, old + euros)
    tx.in(inCents).set(name, (cents ?? old * 100) + euros * 100)
    tx.in(inEuros).delete(name)
  })
}

await deposit('ada', 5, { move: false }) // rollout 1
await deposit('bob', 7, { move: false })
await deposit('ada', 1, { move: true }) // rollout 2

await inEuros.when.current()
for (const name of inEuros.keys()) await deposit(name, 0, { move: true }) // moves the rest
console.log(Object.fromEntries(inCents))
