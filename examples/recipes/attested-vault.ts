import { type KeyObject, sign, verify } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { defineCell, defineMap, type MosaikError, type Network } from 'mosaik'
import { type Attestation, type CollateralLookup, type TeeRefusal, teeValidator } from 'mosaik/tee'

// A list can allow these patch statuses, and never a property of the guest such as 'debug'.
const STATUSES = [
  'SWHardeningNeeded',
  'ConfigurationNeeded',
  'ConfigurationAndSWHardeningNeeded',
  'OutOfDate',
  'OutOfDateConfigurationNeeded',
  'TDRelaunchAdvised',
  'TDRelaunchAdvisedConfigurationNeeded',
] as const

export type Image = { rtmr1: string } // on hardware, also mrtd and rtmr2
export type List = { serial: number; images: Image[]; allow?: (typeof STATUSES)[number][]; advisories?: string[] }
export type SignedList = { text: string; signature: Uint8Array }
/** What each image contains. Only a mock needs `roots`. */
export type Trust = { publicKey: KeyObject; collateral: CollateralLookup; roots?: readonly Uint8Array[] }

/** Runs on the operator's machine, which keeps the private key offline. */
export function signList(privateKey: KeyObject, list: List): SignedList {
  const text = JSON.stringify(list)
  return { text, signature: sign(null, Buffer.from(text), privateKey) }
}

function readList(publicKey: KeyObject, { text, signature }: SignedList): Required<List> {
  if (!verify(null, Buffer.from(text), publicKey, signature)) throw new Error('the operator has not signed this list')
  const { serial, images, allow = [], advisories = [], ...rest } = JSON.parse(text) as List
  if (!Number.isSafeInteger(serial) || ![images, allow, advisories].every(Array.isArray) || Object.keys(rest).length > 0)
    throw new Error('a list has only a whole number "serial", and the arrays "images", "allow" and "advisories"')
  const other = allow.filter((status) => !STATUSES.includes(status))
  if (other.length > 0) throw new Error(`list ${serial} allows ${other.join(', ')}; it can allow only ${STATUSES.join(', ')}`)
  if (allow.length > 0 && advisories.length === 0) throw new Error(`list ${serial} allows a status, so it must name its advisories`)
  return { serial, images, allow, advisories }
}

/** Runs in a guest. The first list comes from the host, since a guest must accept a member before it can read the Cell. */
export function openVault(network: Network, attestation: Attestation, { publicKey, collateral, roots }: Trust, firstList: SignedList) {
  const read = (signed: SignedList) => readList(publicKey, signed)
  const policyOf = ({ images, allow, advisories }: Required<List>) => ({
    tdx: { measurements: images, allow, advisories, ...(roots && { roots }) },
    collateral,
  })
  let current = read(firstList)
  const guests = teeValidator({ id: 'vault guests', ...policyOf(current) })
  const db = network.database('vault', { requireTicket: guests })
  const accepted = db.writer(defineCell<SignedList>('accepted images'))
  const secrets = db.writer(defineMap<string, string>('secrets'))

  function take(list: Required<List>): void {
    if (list.serial <= current.serial) return
    guests.update(policyOf(list))
    current = list
  }
  const follow = () => take(read(accepted.get() ?? firstList))
  let hasCaughtUp = false
  accepted.listen(() => {
    hasCaughtUp ||= accepted.isOnline
    if (hasCaughtUp) follow()
  })

  /** Returns a list that is this guest's present one, or newer. */
  function readRecent(signed: SignedList): Required<List> {
    const list = read(signed)
    if (list.serial <= current.serial && !isDeepStrictEqual(list, current)) throw new Error(`list ${list.serial} is outdated`)
    return list
  }

  // Any channel may carry a list to these two functions, such as an HTTP request, because only its signature counts.

  /** Gives this guest a list that locks nobody out. That needs no majority. */
  function deliver(signed: SignedList): void {
    const list = readRecent(signed)
    for (const field of ['images', 'allow', 'advisories'] as const) {
      const lost = current[field].find((had) => !list[field].some((each) => isDeepStrictEqual(each, had)))
      if (lost !== undefined) throw new Error(`list ${list.serial} drops ${JSON.stringify(lost)} from ${field}, so it needs a majority`)
    }
    take(list)
  }

  /** Stores a list in the Cell, from which all guests take it. */
  async function publish(signed: SignedList): Promise<void> {
    const list = readRecent(signed)
    const before = accepted.get()
    if (before !== undefined && list.serial <= read(before).serial) throw new Error(`list ${list.serial} is outdated`)
    const next = teeValidator(policyOf(list)) // throws for a malformed list
    try {
      const { clock, id: peerId, networkId } = network.discovery.endpoint
      next.validate(attestation.ticket.value.data, { peerId, networkId, now: clock.now() })
    } catch (cause) {
      throw new Error(`list ${list.serial} refuses this guest (${((cause as MosaikError).value as TeeRefusal).reason})`, { cause })
    }
    // With a list that locks out the majority, the write fails.
    guests.update(policyOf(list))
    try {
      if (!(await accepted.compareExchange(before, signed)).result) throw new Error('another list has arrived; try again')
      follow()
    } finally {
      guests.update(policyOf(current))
    }
  }
  return { secrets, deliver, publish }
}
