export type { PreparedStatement } from './statements/statement.ts';
export { createPostgresServer, type PostgresOptions, type PostgresServer } from './server.ts';
export type { SessionKey, SessionThread } from './session-table.ts';
export { createPostgresSessions, type PostgresSessions, type SessionsOptions } from './sessions.ts';
