/** Prisma, better-auth and Drizzle 1.0 on the installed package, at the versions that docs/from-sqlite.md names. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createProjects } from '../tools/projects.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { read, root } from '../tools/test/workspace.ts'

vi.setConfig({ testTimeout: 180_000 * TIME_FACTOR, hookTimeout: 300_000 * TIME_FACTOR })
delete process.env['NODE_OPTIONS']
// Generating a client needs no engine. Without these, Prisma would download one, and report its use.
Object.assign(process.env, { PRISMA_SCHEMA_ENGINE_BINARY: process.execPath, CHECKPOINT_DISABLE: '1' })

const VERSIONS = { Prisma: '7.10.1', 'better-auth': '1.7.30', Drizzle: '1.0.0-rc.6' }
const PACKAGES = [
  ...['prisma', '@prisma/client', '@prisma/adapter-libsql'].map((name) => `${name}@${VERSIONS.Prisma}`),
  `better-auth@${VERSIONS['better-auth']}`,
  `drizzle-orm@${VERSIONS.Drizzle}`,
  '@libsql/kysely-libsql@0.4.1',
]
const PAGE = read('docs/from-sqlite.md')
const projects = createProjects()
const project = projects.create('orms')

/** Returns the code in the last cell of a row of the page's table. */
const lineFor = (library) => new RegExp(`^\\| ${library} .*\`(.*)\` \\|$`, 'm').exec(PAGE)[1]
const linesWith = (word) =>
  PAGE.split('```')
    .find((block) => block.startsWith('diff') && block.includes(word))
    .replaceAll(/^(?:diff|\+)|: string/gm, '')

function write(files) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project.path, name)), { recursive: true })
    writeFileSync(join(project.path, name), text)
  }
}

/** Runs a program with three members, whose clients are `clients`. */
async function run(imports, body, options = '{}') {
  const program = `import assert from 'node:assert/strict'
    import { mkdtempSync } from 'node:fs'
    import { createNetwork, groupKey } from 'mosaik'
    import { openSql } from 'mosaik/sqlite'
    ${imports}
    const networks = []
    for (let i = 0; i < 3; i++) {
      const bootstrap = networks.flatMap(({ local }) => local.addresses)
      networks.push(await createNetwork('orms', { listen: ['127.0.0.1:0'], bootstrap, replicas: 3, dataDir: mkdtempSync('data-') }))
    }
    const clients = networks.map((network) => openSql(network, { key: groupKey('orms'), ...${options} }))
    for (const network of networks) await network.ready()
    ${body}
    await Promise.all(networks.map((network) => network.close()))
    console.log('passed')`
  write({ 'main.mjs': program })
  expect(await project.run('node', 'main.mjs')).toMatch(/^passed$/m)
}

beforeAll(async () => {
  const archive = join(projects.path, 'mosaik.tgz')
  await projects.create('pack').run('pnpm', '--dir', root, 'pack', '--out', archive)
  await project.run('npm', 'install', '--no-audit', '--ignore-scripts', '--legacy-peer-deps', archive, ...PACKAGES)
})
afterAll(() => projects[Symbol.dispose]())

it('the manual names these versions', () => {
  for (const [name, version] of Object.entries(VERSIONS)) expect(PAGE).toContain(`${name} ${version}`)
})

it('Prisma continues an imported file of Prisma 6, with its migrations and its dates', async () => {
  const first =
    'CREATE TABLE "User" ("id" INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT, "email" TEXT NOT NULL UNIQUE, "seen" DATETIME NOT NULL);'
  write({
    'schema.prisma': `generator client {\n provider = "prisma-client-js"\n}\ndatasource db {\n provider = "sqlite"\n}
      model User {\n id Int @id @default(autoincrement())\n email String @unique\n seen DateTime\n visits Int @default(0)\n}`,
    'prisma/1_first/migration.sql': first,
    'prisma/2_visits/migration.sql': `PRAGMA defer_foreign_keys=ON; PRAGMA foreign_keys=OFF;
      ${first.replace('"User"', '"new_User"').replace(');', ', "visits" INTEGER NOT NULL DEFAULT 0);')}
      INSERT INTO "new_User" ("id", "email", "seen") SELECT * FROM "User"; DROP TABLE "User"; ALTER TABLE "new_User" RENAME TO "User";
      PRAGMA foreign_keys=ON; PRAGMA defer_foreign_keys=OFF;`,
  })
  await project.run('node', 'node_modules/prisma/build/index.js', 'generate', '--schema', 'schema.prisma')
  const imports = `import { hash } from 'node:crypto'
    import { globSync, readFileSync } from 'node:fs'
    import { dirname } from 'node:path'
    import { DatabaseSync } from 'node:sqlite'
    import { PrismaLibSql } from '@prisma/adapter-libsql'
    import { PrismaClient } from '@prisma/client'
    const old = new DatabaseSync('old.db')
    old.exec(\`${first} INSERT INTO User VALUES (1, 'ann', 4102444800000);
      CREATE TABLE _prisma_migrations (id PRIMARY KEY, checksum, finished_at, migration_name, logs, rolled_back_at, started_at, applied_steps_count);
      INSERT INTO _prisma_migrations VALUES ('a-uuid', '', 1, '1_first', NULL, NULL, 1, 1)\`)
    old.close()`
  const body = `await Promise.all(clients.map(async (client) => { const folder = 'prisma'; ${linesWith('_prisma_migrations')} }))
    assert.equal((await clients[0].execute('SELECT * FROM _prisma_migrations')).rows.length, 2)
    const prismas = clients.map((client) => ${lineFor('Prisma').replace("{ url: '' }", "$&, { timestampFormat: 'unixepoch-ms' }")})
    await Promise.all(prismas.map((prisma) => prisma.$transaction(async (tx) => {
      const { visits } = await tx.user.findFirstOrThrow({ where: { seen: { gt: new Date() } } })
      await tx.user.update({ where: { id: 1 }, data: { visits: visits + 1 } })
    }, { maxWait: 60_000, timeout: 60_000 })))
    const [prisma] = prismas
    await assert.rejects(prisma.user.create({ data: { email: 'ann', seen: new Date() } }), { code: 'P2002' })
    await prisma.$disconnect()
    assert.deepEqual(await prisma.user.findMany(), [{ id: 1, email: 'ann', seen: new Date('2100-01-01'), visits: 3 }])`
  await run(imports, body, "{ restore: { from: 'old.db' } }")
})

it('better-auth migrates, and knows a session on every member', () =>
  run(
    `import { LibsqlDialect } from '@libsql/kysely-libsql'
    import { betterAuth } from 'better-auth'
    import { getMigrations } from 'better-auth/db/migration'`,
    `const settings = { secret: 'x'.repeat(32), baseURL: 'http://127.0.0.1', emailAndPassword: { enabled: true }, telemetry: { enabled: false } }
    const optionsOf = (client) => ({ ...settings, ...${lineFor('better-auth').replace('betterAuth', '')} })
    await (await getMigrations(optionsOf(clients[0]))).runMigrations()
    const [a, b, c] = clients.map((client) => betterAuth(optionsOf(client)).api)
    const body = { name: 'Ann', email: 'ann@example.com', password: 'a long password' }
    await a.signUpEmail({ body })
    await assert.rejects(b.signUpEmail({ body }), /already exists/)
    const signedIn = await b.signInEmail({ body, returnHeaders: true })
    const headers = new Headers({ cookie: signedIn.headers.get('set-cookie').split(';')[0] })
    assert.equal((await c.getSession({ headers })).user.name, 'Ann')
    await a.signOut({ headers })
    assert.equal(await c.getSession({ headers }), null)`,
  ))

it('pods with Drizzle 1.0 migrate at once', () => {
  write({ 'drizzle/20260101000000_first/migration.sql': 'CREATE TABLE t (n);--> statement-breakpoint\nINSERT INTO t VALUES (1);' })
  return run(
    `import { drizzle } from 'drizzle-orm/libsql'
    import { migrate } from 'drizzle-orm/libsql/migrator'`,
    `await Promise.all(clients.map((client) => migrate(${lineFor('Drizzle')}, { migrationsFolder: 'drizzle' })))
    assert.equal((await clients[0].execute('SELECT * FROM t, __drizzle_migrations WHERE unixepoch(applied_at) > 0')).rows.length, 1)`,
  )
})
