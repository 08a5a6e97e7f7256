/** Which of two versions is newer, as Debian's policy orders them (section 5.6.12): positive when it is the first. */
export function compareVersions(a: string, b: string): number {
  const [one, other] = [partsOf(a), partsOf(b)]
  return one.epoch - other.epoch || compareParts(one.upstream, other.upstream) || compareParts(one.revision, other.revision)
}

function partsOf(version: string): { readonly epoch: number; readonly upstream: string; readonly revision: string } {
  const [, epoch = '0', upstream = '', revision = ''] = /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/.exec(version) ?? []
  return { epoch: Number(epoch), upstream, revision }
}

/** Text and numbers in turn. */
function compareParts(a: string, b: string): number {
  const [one, other] = [a, b].map((part) => Array.from(part.matchAll(/(\D*)(\d*)/g), ([, text = '', digits = '']) => ({ text, digits })))
  for (let i = 0; i < Math.max(one?.length ?? 0, other?.length ?? 0); i++) {
    const [x = { text: '', digits: '' }, y = { text: '', digits: '' }] = [one?.[i], other?.[i]]
    const difference = compareText(x.text, y.text) || Number(x.digits) - Number(y.digits)
    if (difference !== 0) return difference
  }
  return 0
}

function compareText(a: string, b: string): number {
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    const difference = orderOf(a[i]) - orderOf(b[i])
    if (difference !== 0) return difference
  }
  return 0
}

/** A tilde comes before the end, letters before everything else. */
function orderOf(character: string | undefined): number {
  if (character === undefined) return 0
  if (character === '~') return -1
  return character.charCodeAt(0) + (/[a-z]/i.test(character) ? 0 : 256)
}
