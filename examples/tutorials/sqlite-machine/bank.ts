import type { SqliteMachineOptions } from 'mosaik/sqlite'

export type Command = { open: string; cents: number } | { from: string; to: string; cents: number }

export const bank: SqliteMachineOptions<Command, string, unknown> = {
  name: 'bank',
  setup: (db) => db.exec('CREATE TABLE accounts (id TEXT PRIMARY KEY, cents INTEGER NOT NULL CHECK (cents >= 0))'),
  apply(db, command) {
    if ('open' in command)
      return void db.prepare('INSERT OR IGNORE INTO accounts (id, cents) VALUES (?, ?)').run(command.open, command.cents)
    const add = db.prepare('UPDATE accounts SET cents = cents + ? WHERE id = ?')
    if (add.run(command.cents, command.to).changes === 0) throw new Error(`${command.to} has no account`)
    if (add.run(-command.cents, command.from).changes === 0) throw new Error(`${command.from} has no account`)
  },
  query: (db, id) => db.prepare('SELECT * FROM accounts WHERE id = ?').get(id),
}
