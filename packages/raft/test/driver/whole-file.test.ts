import { expect, it } from 'vitest'
import { writeWhole } from '../../src/driver/checkpoint/whole-file.ts'

const PIECE = new Uint8Array(8 * 2 ** 20)

/** Writes three pieces of which each fills a sync. The sync number `failing` fails. Returns the calls and the outcome. */
async function written(failing) {
  const calls = []
  let syncs = 0
  const file = {
    write: async () => void calls.push('write'),
    async datasync() {
      const number = ++syncs
      await new Promise((resolve) => setImmediate(resolve))
      calls.push(`synced ${number}`)
      if (number === failing) throw new Error('EIO')
    },
    close: async () => {},
  }
  const note = (name) => async () => void calls.push(name)
  const files = {
    open: async () => file,
    list: async () => [],
    rename: note('rename'),
    remove: note('remove'),
    syncDirectory: async () => {},
  }
  const outcome = await writeWhole(files, '/backup', [PIECE, PIECE, PIECE], { id: '0123456789abcdef' }).catch(({ message }) => message)
  return { calls, outcome }
}

it('writes on during one sync, and renames the file after the last', async () => {
  const calls = ['write', 'write', 'synced 1', 'write', 'synced 2', 'synced 3', 'synced 4', 'rename']
  expect(await written()).toEqual({ calls, outcome: 3 * PIECE.length })
})

it.each([1, 2, 3, 4])('fails and removes the file if sync %d fails, although later ones would succeed', async (failing) => {
  const { calls, outcome } = await written(failing)
  expect([outcome, ...calls.slice(-2)]).toEqual(['EIO', `synced ${failing}`, 'remove'])
})
