/**
 * A comment that marks a statement whose failure ends its transaction, even if the program catches the error. `adapters` writes it, and
 * the client of `openSql` reads it. The mark is part of the SQL, because an ORM passes on only a statement's text and arguments.
 */
export const MUST_SUCCEED = '/*mosaik:must-succeed*/'
