export type { PreparedStatement } from './statements/statement.ts';
