export type { PreparedStatement } from './statements/statement.ts';
export { PostgresServer } from './server.ts';
