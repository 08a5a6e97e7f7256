import { createTicket, sleep } from '@mosaik/core'
import { generateJwtKey, issueJwt, jwtValidator } from '@mosaik/core/jwt'
import { expect, it } from 'vitest'
import { simulate } from './simulated.ts'

const [key, next] = [generateJwtKey('HS256'), generateJwtKey('HS256')]

it('doctor names the members and clients with another policy, without showing its hash', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }, world) => {
    const validators = []
    for (const name of ['ann', 'bob', 'eve']) {
      const network = await node(name)
      network.discovery.addTicket(issueJwt({ key, peer: network.local.id, issuedAt: world.clock.now() }))
      validators.push(jwtValidator({ id: 'members', keys: [key] }))
      await network.database('shop', { requireTicket: validators.at(-1), client: name === 'eve' }).ready()
    }
    const texts = []
    for (const validator of validators) {
      validator.update({ keys: [key, next] })
      await sleep(world.clock, 2_000)
      texts.push((await mosaik('doctor')).find(({ check }) => check === 'policies').text)
    }
    expect(texts[0]).toMatch(/shop have different policies: \w{8} on ann; \w{8} on bob.* eve$/)
    expect(texts[1]).toMatch(/on ann.* bob; \w{8} on eve$/)
    expect(texts[2]).toContain('one policy')
    expect(texts[0]).not.toContain(jwtValidator({ keys: [key] }).signature.slice(0, 8))
  }),
)

it('doctor names the tickets that are about to expire and have no successor', () =>
  simulate(async ({ node, mosaik }, world) => {
    const [ann, bob, eve] = [await node('ann'), await node('bob'), await node('eve')]
    for (const { discovery } of [ann, bob, eve])
      await discovery.catalog.until((all) => [ann, bob, eve].every(({ local }) => local.id === discovery.me.peerId || all.has(local.id)))
    const token = ({ local }) => issueJwt({ key, peer: local.id, issuedAt: world.clock.now(), expiresIn: '100s' })
    await ann.discovery.keepTicket(() => token(ann))
    bob.discovery.addTicket(token(bob))
    const kept = await eve.discovery.keepTicket(() => createTicket('custom', 'cached'), { lifetime: '100s' })
    const findings = async () => (await mosaik('doctor')).filter(({ check }) => check === 'tickets').map(({ text }) => text)
    expect(await findings()).toEqual(['3 nodes with tickets, none about to expire'])
    await sleep(world.clock, 76_000)
    expect(await findings()).toEqual(['bob', 'eve'].map((name) => expect.stringContaining(`${name} expires in`)))
    bob.discovery.addTicket(token(bob))
    await kept.close()
    await sleep(world.clock, 2_000)
    expect(await findings()).toEqual(['2 nodes with tickets, none about to expire'])
  }))
