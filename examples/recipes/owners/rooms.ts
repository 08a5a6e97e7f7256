import { defineLocks, defineMap, type Database, type HeldLock } from 'mosaik/collections'
import { sleep } from 'mosaik/core'
import { defineFunction, type Functions } from 'mosaik/functions'

type Edit = { room: string; author: string; number: number; text: string }
type Room = { text: string; numbers: Map<string, number> } // has the number of each author's last edit
type Owned = { lock: HeldLock; room?: Room }

export const Append = defineFunction<Edit, string>('rooms.append', {}, { idempotent: true })

export async function hostRooms(functions: Functions, db: Database): Promise<never> {
  const { id: me, clock } = db.endpoint
  const rooms = db.writer(defineMap<string, Room>('rooms'), { copy: false })
  const owners = db.writer(defineLocks('owners'))
  const successors = db.writer(defineLocks('successors'))
  const caller = functions.caller(Append)
  const owned = new Map<string, Owned>()
  const turns = new Map<string, Promise<unknown>>()

  // Runs the tasks of one room one after another.
  function inTurn<T>(name: string, task: () => Promise<T>): Promise<T> {
    const result = (turns.get(name) ?? Promise.resolve()).then(task, task)
    turns.set(name, result)
    return result.finally(() => {
      if (turns.get(name) === result) turns.delete(name)
    })
  }

  async function own(name: string, signal: AbortSignal): Promise<Owned> {
    const known = owned.get(name)
    if (known?.lock.signal.aborted === false) return known
    await using _next = await successors.acquire(name, { signal }) // asks the present owner to let go
    const lock = await owners.acquire(name, { signal })
    const entry = { lock }
    owned.set(name, entry)
    lock.signal.addEventListener('abort', () => owned.delete(name))

    const whileHeld = { signal: lock.signal }
    const moved = caller.handlers.until(() => caller.ownerOf(name) !== me, whileHeld)
    const asked = successors.holders(name).until(([next]) => next !== undefined && next.peer !== me, whileHeld)
    const expired = sleep(clock, 5 * 60_000, whileHeld)
    const release = () => inTurn(name, () => lock.release())
    Promise.race([moved, asked, expired]).then(release, release)
    return entry
  }

  async function append({ room: name, author, number, text }: Edit, signal: AbortSignal): Promise<string> {
    const entry = await own(name, signal)
    const room = entry.room ?? (await rooms.fetch(name)) ?? { text: '', numbers: new Map() }
    if (number <= (room.numbers.get(author) ?? 0)) return room.text // this edit has arrived before
    const next = { text: room.text + text, numbers: new Map(room.numbers).set(author, number) }
    try {
      await db.transaction((tx) => {
        tx.holds(entry.lock) // a former owner cannot write
        tx.in(rooms).set(name, next)
      })
    } catch (error) {
      await entry.lock.release() // the write may still commit, so the next edit must load the room again
      throw error
    }
    entry.room = next
    return next.text
  }

  // A pod that cannot reach the replicas stops serving, so that other pods get its rooms.
  for (;;) {
    await rooms.when.online()
    await using _handler = functions.serve(Append, (edit, { signal }) => inTurn(edit.room, () => append(edit, signal)))
    while (rooms.isOnline) {
      await rooms.when.offline()
      await sleep(clock, 3_000) // the election of a new leader takes less, and should not move any room
    }
  }
}
