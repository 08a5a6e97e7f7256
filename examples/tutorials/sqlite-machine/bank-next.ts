import { bank as earlier } from './bank.ts'

export const bank: typeof earlier = {
  ...earlier,
  migrations: [(db) => db.exec('ALTER TABLE accounts ADD COLUMN payments INTEGER NOT NULL DEFAULT 0')],
  apply(db, command, context) {
    earlier.apply(db, command, context)
    if (context.rulesVersion >= 1 && 'from' in command)
      db.prepare('UPDATE accounts SET payments = payments + 1 WHERE id = ?').run(command.from)
  },
}
