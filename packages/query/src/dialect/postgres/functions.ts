/** The scalar functions whose names PostgreSQL has. */
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';

/** Binds a call. Undefined leaves it to TDnode's function of that name. Throws TaosError. */
export type PostgresFunction = (args: readonly Expr[], context: BindContext) => Expr | undefined;

export const POSTGRES_FUNCTIONS: ReadonlyMap<string, PostgresFunction> = new Map();
