export type { PreparedStatement } from './statements/statement.ts';
export { createPostgresServer, type PostgresOptions, type PostgresServer } from './server.ts';
