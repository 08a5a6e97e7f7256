import { groupKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { stage } from './support.ts'

async function memberAndClient(scene, codecs) {
  let count = 0
  const machine = {
    name: 'counter',
    codecs,
    apply: () => ({ count: ++count }),
    query: (asked) => ({ asked, count }),
    snapshot: () => count,
    install: (saved) => (count = saved),
  }
  const nodes = await scene.nodes(2, { logger: false })
  return nodes.map((node, i) => node.groups.join({ key: groupKey('counter'), machine, copy: i === 0 }))
}

const unreadable = { encode: () => Uint8Array.of(1), decode: () => JSON.parse('broken') }
const APPLIED = { code: 'ERR_UNKNOWN', message: expect.stringContaining('was applied') }

it("a query's schema transforms it once, on a member and on a client", () =>
  stage(1, async (scene) => {
    for (const group of await memberAndClient(scene, { query: z.string().transform((text) => `<${text}>`) }))
      expect((await group.query('a')).result.asked).toBe('<a>')
  }))

it.each([
  ['encoded', z.string()],
  ['decoded', unreadable],
])('a command whose reply cannot be %s does not fail as if nothing was written', (_, reply) =>
  stage(1, async (scene) => {
    const groups = await memberAndClient(scene, { reply })
    for (const group of groups) {
      await expect(group.execute(1)).rejects.toMatchObject(APPLIED)
      await expect(group.executeMany([1, 2])).rejects.toMatchObject(APPLIED)
    }
    expect((await groups[0].query(null)).result.count).toBe(6)
  }),
)

it.each([
  [z.object({ n: z.number() }), 'is itself a schema or codec'],
  [unreadable, 'is itself a schema or codec'],
  [[z.number()], 'is an array'],
  [() => ({}), 'is a function'],
  [{ commands: z.number() }, 'has the unknown field "commands"'],
  [{ result: 'json' }, 'has a field result that is neither'],
])('codecs of a wrong shape are refused (%#)', (codecs, problem) =>
  stage(1, async (scene) => {
    await expect(memberAndClient(scene, codecs)).rejects.toThrow(`machine.codecs ${problem}`)
  }),
)
