import { generateKeyPairSync } from 'node:crypto'
import { attest } from 'mosaik/tee'
import { simWorld } from 'mosaik/testing'
import { expect, it } from 'vitest'
import { createIntelMachine, createIntelVendor } from '../packages/tee/src/testing/mock-intel.ts'
import { openVault, signList } from './recipes/attested-vault.ts'

const [A, B] = [{ rtmr1: 'a1'.repeat(48) }, { rtmr1: 'b2'.repeat(48) }]
const ADVISORY = 'INTEL-SA-01036'
const EXCEPTION = { images: [A], allow: ['OutOfDate'], advisories: [ADVISORY] }
/** The TDX component that the advisory's patch raises, and its offset in a quote. */
const [COMPONENT, OFFSET] = [2, 50]
const { privateKey, publicKey } = generateKeyPairSync('ed25519')
const list = (serial, fields = {}) => signList(privateKey, { serial, images: [A], ...fields })

function createFleet(world, replicas) {
  const start = world.clock.now()
  const vendor = createIntelVendor(start)
  let published = createIntelMachine(vendor, start).collateral(start - 60_000)
  const trust = { publicKey, roots: [vendor.root], collateral: { find: () => published } }
  const [warnings, running] = [[], new Set()]
  const logger = { debug() {}, info() {}, warn: (line) => void warnings.push(line), error: (line) => void warnings.push(line) }

  function announceAdvisory() {
    const tcbInfo = ({ tcbLevels }) => {
      const patched = structuredClone(tcbLevels[0])
      patched.tcb.tdxtcbcomponents[COMPONENT].svn++
      Object.assign(tcbLevels[0], { tcbStatus: 'OutOfDate', advisoryIDs: [ADVISORY] })
      tcbLevels.unshift(patched)
    }
    published = createIntelMachine(vendor, start, { tcbInfo }).collateral(start)
  }
  async function guest(firstList, host = 'outdated') {
    const machine = createIntelMachine(vendor, start, { quote: (bytes) => void (bytes[OFFSET] += Number(host === 'patched')) })
    const network = await world.node('vault', { replicas, logger, bootstrap: [...running].flatMap(({ local }) => local.addresses) })
    running.add(network)
    const provider = { platform: 'tdx', quote: async (data) => ({ platform: 'tdx', report: machine.quote(data, A) }) }
    const attestation = await attest(network.discovery, { provider, clock: network.discovery.endpoint.clock })
    const close = async () => {
      running.delete(network)
      await network.close()
      await attestation.close()
    }
    return { ...openVault(network, attestation, trust, firstList), network, close }
  }
  return { guest, announceAdvisory, warnings }
}

it('three guests in memory keep their data through an advisory, and then refuse an outdated host', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 1 })
  const { guest, announceAdvisory, warnings } = createFleet(world, 3)
  const scene = async () => {
    const guests = [await guest(list(1)), await guest(list(1)), await guest(list(1))]
    await guests[0].secrets.set('key', 'before')

    announceAdvisory()
    await world.run('75m') // the validators check each hour
    for (const { secrets } of guests) await expect(secrets.set('probe', 'x', { timeout: '10s' })).rejects.toThrow()
    expect(warnings.join('\n')).toMatch(/\(tcb-status\): do not restart members in memory while they refuse each other.*INTEL-SA-01036/)

    for (const { deliver } of guests) deliver(list(2, { ...EXCEPTION, advisories: ['INTEL-SA-00001'] }))
    await expect(guests[0].secrets.set('probe', 'x', { timeout: '1m' })).rejects.toThrow()
    const exception = list(3, { ...EXCEPTION, advisories: ['INTEL-SA-00001', ADVISORY] })
    for (const { deliver } of guests) deliver(exception)
    await guests[0].publish(exception)
    await guests[1].secrets.set('other key', 'during')
    await expect(guests[0].publish(list(4))).rejects.toThrow('list 4 refuses this guest (tcb-status)')

    for (const [i, old] of guests.entries()) {
      await old.close()
      guests[i] = await guest(exception, 'patched')
      await guests[i].network.ready()
      if (i === 0) expect(() => guests[0].deliver(list(4))).toThrow('needs a majority')
    }
    await guests[0].publish(list(4))
    await guests[2].secrets.set('last key', 'after')

    // Its host replays the exception, so this guest accepts the others. They refuse it.
    const late = await guest(exception)
    const patched = await guest(exception, 'patched')
    await world.run('2m')
    expect(late.network.whyNotReady().join()).toMatch(/refuses this node.*tcb-status.*INTEL-SA-01036/)
    expect(late.secrets.version.index).toBe(0)
    expect(() => late.secrets.size).toThrow('has not caught up')
    for (const { secrets, deliver } of [...guests, patched]) {
      expect(['key', 'other key', 'last key'].map((key) => secrets.get(key))).toEqual(['before', 'during', 'after'])
      expect(() => deliver(exception)).toThrow('list 3 is outdated')
    }
    await Promise.all([...guests, late, patched].map(({ close }) => close()))
  }
  await world.run(scene, { within: '120m' })
})

it('a guest takes only signed lists of patch statuses, and without a majority only wider ones', async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const first = list(2, EXCEPTION)
    const { deliver, publish, close, network } = await createFleet(world, 1).guest(first)
    await network.ready()
    const refusedByBoth = [
      [{ ...first, text: list(3, EXCEPTION).text }, 'has not signed'],
      [list(1, EXCEPTION), 'outdated'],
      [list(2, { ...EXCEPTION, images: [A, B] }), 'outdated'],
      ...['debug', 'sept-ve', 'service-td', 'perfmon', 'Revoked'].map((it) => [
        list(3, { ...EXCEPTION, allow: ['OutOfDate', it] }),
        `allows ${it};`,
      ]),
      [list(3, { allow: ['OutOfDate'] }), 'must name its advisories'],
      [list(3, { ...EXCEPTION, images: 'any' }), 'a list has only'],
      [list(3, { ...EXCEPTION, roots: [] }), 'a list has only'],
      [list('3', EXCEPTION), 'a list has only'],
      [list(3, { ...EXCEPTION, images: [A, { rtmr1: 'b2' }] }), 'hex digits'],
    ]
    for (const [signed, why] of refusedByBoth) {
      expect(() => deliver(signed)).toThrow(why)
      await expect(publish(signed)).rejects.toThrow(why)
    }
    for (const narrower of [{ images: [B] }, { allow: ['TDRelaunchAdvised'] }, { advisories: ['INTEL-SA-00001'] }])
      expect(() => deliver(list(3, { ...EXCEPTION, ...narrower }))).toThrow(`from ${Object.keys(narrower)[0]}, so it needs a majority`)

    deliver(first)
    await publish(first)
    await expect(publish(first)).rejects.toThrow('outdated')
    await close()
  })
})
