/**
 * `node tools/platforms/main.ts [PLATFORM…]` packs the package, and checks it on the named platforms, or on all that are
 * installed. Exit codes: 0 no check failed; 1 a check failed, or a named platform was left out; 2 bad arguments.
 */
import { cpSync, existsSync, rmSync } from 'node:fs'
import { basename, isAbsolute, join } from 'node:path'
import manifest from '../../package.json' with { type: 'json' }
import { createProjects, type Project, type Projects } from '../projects.ts'
import { checkPlatform } from './check.ts'
import { type Platform, PLATFORMS } from './platforms.ts'

function obstacleOf({ command, needsRoot }: Platform): string | undefined {
  if (process.platform !== 'linux' || process.arch !== 'x64') return 'needs Linux x64'
  if (needsRoot && process.getuid?.() !== 0) return 'needs root'
  return command.every((word) => !isAbsolute(word) || existsSync(word)) ? undefined : 'not installed'
}

async function install(projects: Projects, { name, quic }: Platform): Promise<Project> {
  const project = projects.create(name)
  const archive = join(projects.path, `mosaik-${manifest.version}.tgz`)
  if (!existsSync(archive))
    await project.run('npx', '-y', 'pnpm@12', '--dir', join(import.meta.dirname, '../..'), 'pack', '--pack-destination', projects.path)
  await project.run('npm', 'install', '--no-audit', '--no-fund', archive)
  if (quic !== undefined) {
    const binaries = join(project.path, 'node_modules/@chainsafe')
    rmSync(binaries, { recursive: true })
    cpSync(quic, join(binaries, basename(quic)), { recursive: true })
  }
  return project
}

async function main(named: readonly string[]): Promise<number> {
  const names = PLATFORMS.map(({ name }) => name)
  const unknown = named.find((name) => !names.includes(name))
  if (unknown !== undefined) {
    console.error(`"${unknown}" is not a platform; choose from ${names.join(', ')}`)
    return 2
  }
  using projects = createProjects()
  const [passed, failed, omitted]: [string[], string[], string[]] = [[], [], []]
  for (const platform of PLATFORMS.filter(({ name }) => named.length === 0 || named.includes(name))) {
    const { name, without } = platform
    const obstacle = obstacleOf(platform)
    if (obstacle !== undefined) {
      omitted.push(`${name} (${obstacle})`)
      continue
    }
    const project = await install(projects, platform)
    try {
      console.log(`ok     ${name}: ${await checkPlatform(platform, project)}${without ? `; without ${without.join(', ')}` : ''}`)
      passed.push(name)
    } catch (error) {
      console.log(`FAILED ${name}: ${(error as Error).message}\nreplay: node tools/platforms/main.ts ${name}`)
      failed.push(name)
    }
  }
  const list = (items: readonly string[]): string => items.join(', ') || 'none'
  console.log(`passed on ${list(passed)}; failed on ${list(failed)}; left out ${list(omitted)}`)
  if (omitted.length > 0) console.log('tools/system-packages.sh --campaign installs the platforms')
  return failed.length > 0 || (named.length > 0 && omitted.length > 0) ? 1 : 0
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
process.exitCode = await main(process.argv.slice(2))
