/**
 * Builds the package `mosaik` in the clone that npm makes to install this repository from git. npm reads no workspace, so pnpm installs what the
 * build needs, by the lockfile. pnpm itself runs `prepack` for that. In a checkout there is nothing to prepare. It is JavaScript, so that an
 * older Node can say what is missing.
 */
import { execSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'

// npm sets it while it installs in such a clone.
if (process.env['_PACOTE_NO_PREPARE_'] !== undefined) {
  const { engines } = JSON.parse(readFileSync('package.json', 'utf8'))
  const oldest = Number(engines.node.replace('>=', ''))
  if (Number.parseInt(process.versions.node) < oldest) {
    console.error(`mosaik needs Node ${oldest} or newer; this is ${process.version}`)
    process.exit(1)
  }
  const run = (command) => execSync(command, { stdio: 'inherit' })
  rmSync('node_modules', { recursive: true, force: true })
  // Not `npx pnpm`: within `npx --package=git+…` that would take the outer package.
  run('npm exec --yes --package=pnpm@12 -- pnpm install --frozen-lockfile --ignore-scripts --filter=!@mosaik/tools --filter=!@mosaik/site')
  run('npm run prepack')
  run('npm pkg delete scripts') // an archive that `npm pack` makes of this has nothing to run, and npm nothing to warn of
}
