/** The statements that change stored rows; not in 2.1.2. */
import type { TableName } from './name.ts';
import type { Expression } from './query.ts';
import type { Span } from './span.ts';

/** `delete from t where …`. An omitted condition is `true`. */
export interface Delete extends Span {
  readonly kind: 'delete';
  readonly table: TableName;
  readonly where: Expression;
}

/** `drop tables from m where …`: the child tables whose tags meet the condition. */
export interface DropTables extends Span {
  readonly kind: 'dropTables';
  readonly table: TableName;
  readonly where: Expression;
}

/** `update t set a = …, b = … where …` */
export interface Update extends Span {
  readonly kind: 'update';
  readonly table: TableName;
  readonly assignments: readonly Assignment[];
  /** The position of the keyword `where`. */
  readonly whereAt: number;
  readonly where: Expression;
}

/** The new value of a column or tag. */
export interface Assignment {
  readonly name: string;
  readonly expression: Expression;
}
