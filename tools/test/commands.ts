/** Describes how the tests run a command that a page shows. */
export interface Command {
  /** The command as the page shows it, without comments. For a here-document, one of its lines. */
  readonly command: string
  /** The folder below `examples` that stands for the reader's project. Default: the command runs in the repository's root. */
  readonly folder?: string
  /** Output that the command must eventually print. */
  readonly prints?: RegExp
  /** Set if the command must end by itself, with exit code 0. */
  readonly ends?: true
  /** A command that is not in the block but must run first. The block's commands join its node. */
  readonly before?: string
  /** Number of terminals that run the command at once. Default 1. */
  readonly times?: number
  /**
   * Text replacements in the command and in the script that it runs, because the page's numbers would take too long.
   */
  readonly smaller?: readonly (readonly [page: string, test: string])[]
  /** Set if only the campaign runs the command, because CI runs another one of the same program. */
  readonly inCampaign?: true
  /** Set if `commands.process.test.ts` skips the command: the test that runs it instead, or the reason. */
  readonly elsewhere?: string
}

/** Every command in the `sh` blocks of all pages. */
export const COMMANDS: readonly Command[] = [
  { command: 'npm install --allow-git=root git+<URL of this repository>', elsewhere: 'tools/test/install.process.test.ts' },
  { command: 'npm pkg set type=module', elsewhere: 'it only edits package.json' },
  { command: 'npm pack --allow-git=all git+<URL of this repository>', elsewhere: 'tools/check-install.ts' },
  { command: 'npm install ./mosaik-0.15.0.tgz', elsewhere: 'tools/test/install.process.test.ts' },
  {
    command: 'npx --allow-git=root --package=git+<URL of this repository> mosaik-orderbook demo',
    elsewhere: 'tools/check-install.ts',
  },
  ...[
    'git clone <URL of this repository> ../mosaik',
    'node ../mosaik/tools/install.ts streams',
    'node ../mosaik/tools/install.ts --with=pnpm runtime streams',
    'for archive in ./release/*.tgz; do npm publish "$archive" --registry=<URL of your registry>; done',
    'npm install @mosaik/streams @mosaik/discovery @mosaik/libp2p',
    'npx esbuild main.ts --bundle --platform=node --outfile=main.cjs',
    'deno run --allow-net --allow-env --allow-read --allow-write --allow-sys --allow-ffi main.ts',
    'NODE_OPTIONS=--experimental-vm-modules npx jest',
  ].map((command) => ({ command, elsewhere: 'tools/test/install.process.test.ts' })),
  { command: 'npx -y pnpm@12 release', elsewhere: 'it is the last step of pnpm verify' },
  { command: 'npx -y pnpm@12 demo', elsewhere: 'apps/orderbook/test/demo.smoke.test.ts' },
  ...[3001, 3002, 3003].map((port) => ({
    command: `MOSAIK_REPLICAS=3 PORT=${port} npx -y pnpm@12 start examples/express/server.ts`,
    elsewhere: 'examples/express.process.test.ts',
  })),
  ...[
    ...[1, 2, 3].map((n) => `MOSAIK_REPLICAS=3 PORT=300${n} HEALTH_PORT=909${n} node server.ts`),
    `curl -X PUT http://127.0.0.1:3001/orders/1 -H 'content-type: application/json' -d '{"item":"tea","quantity":2}'`,
    'curl http://127.0.0.1:3002/orders',
  ].map((command) => ({ command, elsewhere: 'examples/service.process.test.ts' })),
  ...['ann', 'bob'].map((name) => ({ command: `node visits.ts ${name}`, elsewhere: 'examples/examples.process.test.ts' })),
  { command: 'npx -y pnpm@12 test', elsewhere: 'it runs this' },
  { command: 'npx -y pnpm@12 start examples/first.ts', prints: /^bob received 7\nbob reads 3200$/m, ends: true },
  { command: 'npx mosaik-bootstrap --network-id my-app', prints: /^address +\/ip4\//m },
  { command: 'node ticks.ts <one of them>', folder: 'tutorials/bootstrap', times: 2, prints: / says \d+/ },
  { command: 'node events.ts', folder: 'tutorials/discovery', elsewhere: 'examples/examples.process.test.ts' },
  { command: 'node display.ts', folder: 'tutorials/streams', prints: /(\w+): 2\d °C\n[^]*^(?!\1)\w+: 2\d °C$/m },
  { command: 'node sensor.ts', folder: 'tutorials/streams', times: 2, prints: /^sensor / },
  { command: 'node handler.ts', folder: 'tutorials/functions', times: 2, prints: / is ready$/m },
  { command: 'node caller.ts', folder: 'tutorials/functions', prints: /^order \d+ was charged by \w{6}$/m },
  { command: 'node member.ts ann', folder: 'tutorials/groups', prints: /^ann.* counted to \d+$/m },
  { command: 'node member.ts bob', folder: 'tutorials/groups', prints: /^bob.* counted to \d+$/m },
  { command: 'node member.ts eve', folder: 'tutorials/groups', prints: /^eve.* counted to \d+$/m },
  { command: 'node script.ts', folder: 'tutorials/groups', prints: /^a client counted to \d{3,}$/m, ends: true },
  ...[
    ...['member.ts a', 'member.ts b', 'member.ts c', 'client.ts'].map((program) => `node ${program}`),
    ...['group bank upgrade', 'backup bank.db'].map((verb) => `MOSAIK_CLI_GROUP_SECRET='first key' npx mosaik ${verb} --network-id bank`),
    'MOSAIK_DATA_DIR=data/1 PORT=3001 node shop.ts',
    ...[2, 3].map((n) => `MOSAIK_REPLICAS=3 MOSAIK_EXISTING=true MOSAIK_DATA_DIR=data/${n} PORT=300${n} node shop.ts`),
    'MOSAIK_REPLICAS=3 MOSAIK_DATA_DIR=data/1 PORT=3001 node shop.ts',
    ...[1, 2, 3].map((n) => `MOSAIK_REPLICAS=3 MOSAIK_DATA_DIR=data/${n} PORT=300${n} node server.ts`),
    'curl -X POST http://127.0.0.1:3001/orders/hat',
    ...["sql 'SELECT * FROM orders'", 'backup shop.gz', 'restore shop.gz --replace'].map(
      (verb) => `MOSAIK_CLI_GROUP_SECRET='shop key' npx mosaik ${verb} --network-id shop`,
    ),
    'npx mosaik restore shop.gz --extract shop.db',
    'npx mosaik jobs reminders counts --network-id shop',
  ].map((command) => ({ command, elsewhere: 'examples/sqlite.process.test.ts' })),
  ...[
    'MOSAIK_DATA_DIR=data/recovery PORT=3001 node shop.ts',
    "export MOSAIK_NETWORK_ID=shop MOSAIK_CLI_GROUP_SECRET='shop key'",
    "MOSAIK_CLI_GROUP_SECRET='shop key' npx mosaik backup archive --follow --network-id shop",
    ...[
      'backup archive --follow',
      `sql --write "INSERT INTO orders (item) VALUES ('hat'), ('cap'), ('scarf')"`,
      `sql --write "DELETE FROM orders WHERE item != 'scarf'"`,
      `sql --write "INSERT INTO orders (item) VALUES ('belt')"`,
      'sql --write < lost.sql',
      "sql 'SELECT id, item FROM orders'",
      'history archive --find DELETE',
      'history archive --at <that time> --only sql --out before.db',
      'history archive --at <that time> --out before.gz',
      'history archive --at latest --out shop.gz',
      'history archive --max-lag 2m',
      'restore before.gz --replace',
    ].map((verb) => `npx mosaik ${verb}`),
    "sqlite3 before.db 'SELECT id, item FROM orders'",
    `sqlite3 before.db '.mode insert orders' "SELECT * FROM orders WHERE item != 'scarf'" > lost.sql`,
  ].map((command) => ({ command, elsewhere: 'examples/recovery.process.test.ts' })),
  ...[
    'export MOSAIK_NETWORK_ID=shop MOSAIK_ZERO_CONFIG=machine',
    "export MOSAIK_CLI_GROUP_SECRET='shop key' MOSAIK_SQL_TOKEN=$(openssl rand -hex 32)",
    'for n in 1 2 3; do MOSAIK_REPLICAS=3 MOSAIK_DATA_DIR=data/$n node_modules/.bin/mosaik serve --sql 808$n --node-label replica-$n & echo $! > $n.pid; done',
    ...['group sql transfer replica-1', "sql 'SELECT item FROM orders'", 'backup shop.db --only sql'].map((verb) => `npx mosaik ${verb}`),
    'kill -9 $(cat 1.pid)',
    'kill $(cat 2.pid 3.pid)',
  ].map((command) => ({ command, elsewhere: 'examples/sqlite-http.process.test.ts' })),
  ...[
    'npm install drizzle-orm @libsql/client drizzle-kit',
    'python3 -m venv venv && venv/bin/pip install libsql',
    'npx drizzle-kit push --dialect turso --schema schema.ts --url http://127.0.0.1:8081 --auth-token $MOSAIK_SQL_TOKEN',
    "cat > order.py <<'END'",
    ...['hat', 'scarf'].map((item) => `venv/bin/python order.py ${item}`),
  ].map((command) => ({
    command,
    elsewhere:
      "the workspace lacks drizzle-kit and Python's client, so the tutorial's test takes these steps with libSQL's client for Node",
  })),
  ...[
    'export MOSAIK_NETWORK_ID=shop MOSAIK_BOOTSTRAP=<address> MOSAIK_NETWORK_SECRET=<network secret>',
    'export MOSAIK_CLI_GROUP_SECRET=<first read key> MOSAIK_CLI_COLLECTION_SECRET=<second read key>',
    ...[
      'read-key',
      'read-key shop',
      'map status export',
      'jobs mails counts',
      'history archive --at <that time> --only shop --out before.gz',
      ...['serve shop', 'restore before.gz', 'map status export old.jsonl'].map((verb) => `${verb} --network-id scratch`),
      'map status import lost.jsonl --network-id shop',
    ].map((verb) => `npx mosaik ${verb}`),
    `grep '"key":"order-7"' old.jsonl > lost.jsonl`,
    `curl -sS http://127.0.0.1:8083/v2/pipeline -H "Authorization: Bearer $MOSAIK_SQL_TOKEN" --json '{"requests":[{"type":"execute","stmt":{"sql":"SELECT item FROM orders"}},{"type":"close"}]}'`,
  ].map((command) => ({ command, elsewhere: 'examples/secrets.process.test.ts' })),
  { command: 'npm install drizzle-orm @libsql/client fastify', elsewhere: 'the workspace has these packages' },
  ...['npm install --save-dev drizzle-kit', 'npx drizzle-kit generate --dialect sqlite --schema schema.ts --name shop'].map((command) => ({
    command,
    elsewhere: "the workspace lacks drizzle-kit, and has the migration that it writes in the example's folder",
  })),
  {
    command: 'export MOSAIK_CLI_GROUP_SECRET=$(openssl rand -hex 32)',
    elsewhere: 'it only sets the key for the next command, which needs a cluster',
  },
  ...[
    'create secret generic shop --from-literal=network-secret=$(openssl rand -hex 32) --from-literal=sql-key=$MOSAIK_CLI_GROUP_SECRET --from-literal=sql-read-key=$(npx mosaik read-key)',
    'apply -f services.yaml -f statefulset.yaml -f backup.yaml',
    "exec shop-0 -- mosaik sql 'SELECT count(*) FROM orders'",
    'apply -f archiver.yaml',
    'exec deploy/shop-archiver -- mosaik history /archive --max-lag 2m',
    'exec deploy/shop-archiver -- mosaik history /archive --at 10m --out shop-before.gz',
    'delete service shop',
    'apply -f restore.yaml',
    'logs --follow --pod-running-timeout=5m job/shop-restore',
    'delete job shop-restore',
    'apply -f services.yaml',
    "exec shop-2 -- sh -ec 'mkdir /data/copy; cp -R /data/secret-key /data/groups /data/copy; node rescue.ts /data/copy /data/rescued.db'",
    'cp shop-2:/data/rescued.db shop-2.db',
    'delete pvc data-shop-2 --wait=false',
    'delete pod shop-2',
  ].map((verb) => ({
    command: `kubectl ${verb}`,
    elsewhere: 'it needs a cluster; the tests of the SQLite tutorial take these steps with processes',
  })),
  { command: 'node pod.ts', elsewhere: 'examples/owners.process.test.ts' },
  { command: 'node one-task.ts', folder: 'recipes', times: 3, prints: / is ready$/m },
  { command: 'node worker.ts', folder: 'tutorials/queue', times: 2, prints: / does \w+/ },
  { command: "node add.ts sweep cook 'wash up'", folder: 'tutorials/queue', ends: true },
  { command: 'node matcher.ts', folder: 'tutorials/orderbook', times: 3, prints: /leads$|^leader: 12D3/m },
  { command: 'node ticker.ts', folder: 'tutorials/orderbook', prints: / bought \d of / },
  { command: 'node trader.ts ann', folder: 'tutorials/orderbook', prints: /[1-9] fills$/m },
  { command: 'node trader.ts bob', folder: 'tutorials/orderbook', prints: /\d fills$/m },
  {
    command: "SECRET='a long text that nobody guesses' node bootstrap.ts 4001",
    folder: 'tutorials/bootstrap',
    smaller: [['4001', '0']],
    prints: /^joined 12D3[^]*^joined 12D3/m,
  },
  { command: 'node ticks.ts <that address>', folder: 'tutorials/bootstrap', times: 2, prints: / says \d+/ },
  { command: 'node prices.ts', folder: 'tutorials/collections', times: 3, prints: /(?: sells at \d+.*){3}$/m },
  {
    command: 'npx -y pnpm@12 bootstrap --network-id my-app --metrics 9090',
    smaller: [['9090', '0']],
    prints: /^address +\/ip4\//m,
  },
  { command: 'npx -y pnpm@12 chat --room kitchen --name ann', prints: /bob/ },
  { command: 'npx -y pnpm@12 chat --room kitchen --name bob', prints: /ann/ },
  {
    command: 'orderbook matcher  --network-id market --peers ADDRESS',
    before: 'npx -y pnpm@12 bootstrap --network-id market',
    times: 3,
    prints: /^status .* voters 3 .* instructions 24000 .* fills 12919$/m,
  },
  { command: 'orderbook observer --network-id market --peers ADDRESS', prints: /^status .* fills 12919 .* lost 0 /m },
  {
    command: 'orderbook trader   --network-id market --peers ADDRESS --orders apps/orderbook/sample/orders.csv',
    prints: /^totals +sent 24000 +acknowledged 24000 /m,
    ends: true,
  },
  { command: 'node --conditions=@mosaik/source apps/orderbook/sample/generate.ts', ends: true },
  {
    command: 'npx -y pnpm@12 mosaik ls --network-id my-app',
    before: 'npx -y pnpm@12 bootstrap --network-id my-app',
    prints: /^bootstrap@\S+ +up /m,
    ends: true,
  },
  {
    command: 'npx mosaik ui --network-id my-app',
    before: 'npx -y pnpm@12 bootstrap --network-id my-app',
    smaller: [['npx mosaik ui', 'npx -y pnpm@12 mosaik ui --port 0']],
    prints: /^open http:\/\/127\.0\.0\.1:\d+\/#token=\S+$/m,
  },
  { command: 'npx mosaik context save my-app --network-id my-app', elsewhere: 'apps/mosaik/test/pure.test.ts' },
  ...[
    'context save shop --network-id shop',
    'group shop',
    'backup shop.gz',
    'map prices delete ETH',
    'restore shop.gz --replace',
    'doctor',
    'group shop transfer ann',
  ].map((verb) => ({ command: `mosaik ${verb}`, elsewhere: 'apps/mosaik/test/operating.process.test.ts' })),
  { command: 'npx -y pnpm@12 tee inspect quote.bin', elsewhere: 'apps/tee/test/tee.process.test.ts' },
  { command: 'npx -y pnpm@12 tee image build --entry server.mjs --out image', elsewhere: 'apps/tee/test/tee.process.test.ts' },
  {
    command: 'npx -y pnpm@12 tee verify quote.bin --online --expect mrtd=91eb…',
    elsewhere: 'apps/tee/test/tee.process.test.ts',
  },
  { command: 'npx -y pnpm@12 sim --seeds 200', smaller: [['200', '2']], prints: /^2 seeds, 0 failed/m, ends: true, inCampaign: true },
  {
    command: 'npx -y pnpm@12 sim --world network --seeds 200',
    smaller: [['200', '2']],
    inCampaign: true,
    prints: /^2 seeds, 0 failed/m,
    ends: true,
  },
  { command: 'npx -y pnpm@12 sim --seed 41 --verbose', prints: /^seed 41: /m, ends: true },
  {
    command: 'npx -y pnpm@12 sim:mutations',
    smaller: [['sim:mutations', 'sim:mutations --only once-overwritten']],
    prints: /^1 of 1 mutations caught/m,
    ends: true,
  },
  {
    command: 'npx -y pnpm@12 campaign',
    smaller: [['pnpm@12 campaign', 'pnpm@12 campaign --only groups --minutes 0.1 --seed 1']],
    prints: /^passed +groups .*: \d+ seeds, 1 to \d+$/m,
    ends: true,
  },
  {
    command: 'node --conditions=@mosaik/source packages/collections/test/process/campaign.ts --seconds 60 --seed 7 --in-memory 1 --verbose',
    elsewhere: 'packages/collections/test/process/kills.process.test.ts',
  },
]
