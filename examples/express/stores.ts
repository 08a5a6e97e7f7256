import { createNetwork, defineTopic, defineWorkQueue } from 'mosaik'
import { keyvStore } from 'mosaik/adapters/keyv'
import { rateLimitStore } from 'mosaik/adapters/rate-limit'
import { sessionStore } from 'mosaik/adapters/session'
import { createAdapter } from 'mosaik/adapters/socket.io'

// Without MOSAIK_BOOTSTRAP, the replicas run on this machine.
const local = process.env['MOSAIK_BOOTSTRAP'] ? {} : ({ zeroConfig: 'machine' } as const)
const network = await createNetwork('chat', { ...local, env: true })
const db = network.database('chat')

export const sessions = sessionStore(db)
export const hits = rateLimitStore(db)
export const cached = keyvStore(db)
export const adapter = createAdapter(network)

const history = db.writer(defineTopic<object>('history', undefined, { retention: { entries: 1_000 } }))
export const remember = (message: object) => history.append(message)
export const recall = () => history.when.current().then(() => history.snapshot())

const mails = db.writer(defineWorkQueue<string>('mails'))
export const addMail = (user: string) => mails.add(user)
export const sendMails = (send: (user: string) => void) => mails.work(({ data }) => send(data))

export const close = () => network.close()
await network.ready()
