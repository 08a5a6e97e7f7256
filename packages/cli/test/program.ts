/** The program that `run.process.test.ts` starts. Its flags select how it behaves. */
import { setTimeout as delay } from 'node:timers/promises'
import { Option, runProgram } from '@mosaik/cli'

const WAYS = [
  'done',
  'waits',
  'result',
  'fails',
  'fails-oddly',
  'fails-late',
  'ignores',
  'hangs',
  'hangs-telling',
  'hangs-asked-twice',
  'floods',
  'is-told-again',
  'lingers',
  'exits',
] as const

await runProgram<{ way: (typeof WAYS)[number] }>({
  name: 'mosaik-test',
  description: 'Ends as it is told.',
  flags: [new Option('--way <way>', 'how').choices(WAYS).makeOptionMandatory()],
  hasResult: ({ way }) => way === 'result',
  async main({ options: { way }, signal, output, logger, connect }) {
    if (way === 'fails-oddly') throw new Error('\u001b[2Jas it was told')
    if (way === 'fails') throw new Error('as it was told')
    const { network } = await connect({ listen: [] })
    if (way === 'lingers' || way === 'exits') return
    logger.debug('it is ready')
    output.event('ready')
    if (way === 'done') return
    if (way === 'result') setInterval(() => output.event('started'), 50).unref()
    if (way === 'waits' || way === 'result') await delay(2 ** 30, undefined, { signal })
    if (way === 'ignores') for await (const _event of network.discovery.events()) continue // ends when the network closes
    if (way === 'hangs-telling') {
      setInterval(() => output.event('told'), 50).unref()
      signal.addEventListener('abort', () => logger.warn('it is asked to end'))
    }
    // The program signals itself, because a second signal from the test could arrive after the shutdown timeout.
    if (way === 'hangs-asked-twice') signal.addEventListener('abort', () => process.kill(process.pid, 'SIGTERM'))
    if (way === 'floods') {
      setInterval(() => output.event('told', { text: 'x'.repeat(2 ** 20) }), 10).unref()
      await delay(2 ** 30, undefined, { signal })
    }
    if (way.startsWith('hangs')) await delay(2 ** 30)
    if (way === 'is-told-again') {
      signal.addEventListener('abort', () => process.emit('SIGINT'))
      await delay(2 ** 30, undefined, { signal })
    }
    await delay(2 ** 30, undefined, { signal }).catch(() => {})
    throw new Error('as it was told')
  },
})

const ready = (): void => void process.stdout.write('{"event":"ready"}\n')
if (process.argv.includes('lingers')) setInterval(ready, 1_000)
if (process.argv.includes('exits')) process.on('exit', ready)
