/**
 * Builds the package `mosaik` in the clone that npm makes to install this repository from git. npm does not understand
 * the workspace, so this script has pnpm install the build's dependencies from the lockfile. When pnpm installs from
 * git, it runs `prepack` instead. In an ordinary checkout the script does nothing. It is plain JavaScript, so that an
 * older Node can run it and report its version.
 */
import { execSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'

// npm sets this variable while it installs in such a clone.
if (process.env['_PACOTE_NO_PREPARE_'] !== undefined) {
  const { engines } = JSON.parse(readFileSync('package.json', 'utf8'))
  const oldest = Number(engines.node.replace('>=', ''))
  if (Number.parseInt(process.versions.node) < oldest) {
    console.error(`mosaik needs Node ${oldest} or newer; this is ${process.version}`)
    process.exit(1)
  }
  const run = (command) => execSync(command, { stdio: 'inherit' })
  rmSync('node_modules', { recursive: true, force: true })
  // `npx pnpm` would not work: inside `npx --package=git+…`, it looks for pnpm in the outer command's package.
  run('npm exec --yes --package=pnpm@12 -- pnpm install --frozen-lockfile --ignore-scripts --filter=!@mosaik/tools --filter=!@mosaik/site')
  run('npm run prepack')
  run('npm pkg delete scripts') // Without scripts, npm has no reason to warn when it installs an archive of this build.
}
