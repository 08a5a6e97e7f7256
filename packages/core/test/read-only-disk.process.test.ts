import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { canRun } from '../../../tools/test/prerequisite.ts'

// The test mounts in a private namespace, which disappears when the program exits.
const namespaces = ['--user', '--map-root-user', '--mount']
const canMount = spawnSync('unshare', [...namespaces, 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).status === 0
const TITLE = 'a read-only file system is named as the cause'

it.runIf(canRun(TITLE, canMount ? undefined : 'unshare cannot mount in a user namespace'))(TITLE, () => {
  const program = `
    import { systemDisk } from '@mosaik/core/system'
    for (const work of [() => systemDisk.makeDirectory('/mnt/a/b'), () => systemDisk.makeDirectory('/mnt'), () => systemDisk.lock('/mnt/lock')])
      console.log(await work().then(() => 'done', (error) => error.code))`
  const script = 'mount -t tmpfs -o ro tmpfs /mnt && exec "$0" --conditions=@mosaik/source --input-type=module --eval "$1"'
  const { stdout, stderr } = spawnSync('unshare', [...namespaces, 'sh', '-c', script, process.execPath, program], {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  })
  expect(stdout, stderr).toBe('EROFS\ndone\nEROFS\n')
})
