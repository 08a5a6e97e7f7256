/** The name of `openSql`'s state machine. It is part of the group's id, and of a backup. */
export const SQL_MACHINE_NAME = 'mosaik.sql'
