/** SELECT without a table: one row of `database()`, `server_version()`, literals and what functions and operators make of them. */
import { invalidOperation, SqlType, syntaxError } from '@tdnode/common';
import type { SelectBranch, SelectItem } from '@tdnode/sql';
import { valueOfTable } from '../scalar/evaluate.ts';
import { findFunction } from '../functions/table.ts';
import { needsProgram } from './bind-items.ts';
import { NO_TABLE } from './computed.ts';
import { mentionsColumns } from './expression-parts.ts';
import type { PlanColumn, PlanEnvironment } from './metadata.ts';
import { noFunction } from './other-names.ts';
import { programOf } from './program-builder.ts';

/** A column and its single value. */
export interface ConstantRow {
  readonly column: PlanColumn;
  readonly value: number | bigint | string | null;
}

const DATABASE_BYTES = 33;
const USER_BYTES = 30;

/** Plans one branch without `from`: a value a column. */
export function planConstant(branch: SelectBranch, environment: PlanEnvironment): ConstantRow[] {
  refuseClauses(branch);
  return branch.items.map((item) => planItem(item, environment));
}

function planItem(item: SelectItem, environment: PlanEnvironment): ConstantRow {
  const { expression } = item;
  if (expression.kind === 'number' && expression.text === '1')
    return serverStatus(item.alias ?? 'server_status()');
  if (expression.kind !== 'call') {
    if (mentionsColumns(expression))
      throw invalidOperation(
        'invalid expression in select clause',
        `columns require a from clause: select ${item.text} from ...`,
      );
    return computedConstant(item, environment);
  }
  if (needsProgram(expression)) return computedConstant(item, environment);
  if (expression.args.length > 0) throw invalidOperation('invalid function');
  return callConstant(expression.name, item, environment);
}

function callConstant(name: string, item: SelectItem, environment: PlanEnvironment): ConstantRow {
  const head = item.alias ?? item.text;
  const text = (value: string | null, bytes: number): ConstantRow => ({
    column: { name: head, type: SqlType.BINARY, bytes },
    value,
  });
  switch (name) {
    case 'database':
      return text(environment.db ?? null, DATABASE_BYTES);
    case 'server_version':
    case 'client_version':
      return text(environment.version, environment.version.length);
    case 'current_user':
      return text(environment.user, USER_BYTES);
    case 'server_status':
      return serverStatus(head);
    default:
      throw invalidOperation(
        'invalid function',
        findFunction(name) === undefined ? noFunction(name) : `${name} requires a from clause`,
      );
  }
}

/** `select now()`, `select cast('1' as int)`: what functions make of nothing but literals. */
function computedConstant(item: SelectItem, environment: PlanEnvironment): ConstantRow {
  const { expression, alias, text } = item;
  const { program, type, bytes } = programOf(expression, () => undefined, environment);
  const value = valueOfTable(program, NO_TABLE);
  const column = { name: alias ?? text, type, bytes: Math.max(1, bytes) };
  return { column, value: value instanceof Uint8Array ? new TextDecoder().decode(value) : value };
}

function serverStatus(name: string): ConstantRow {
  return { column: { name, type: SqlType.INT, bytes: 4 }, value: 1 };
}

function refuseClauses(branch: SelectBranch): void {
  const { where, window, groupBy, having, orderBy, limit, slimit } = branch;
  const hasClause = where ?? window ?? having ?? limit ?? slimit;
  if (hasClause !== undefined || groupBy.length > 0 || orderBy.length > 0) {
    throw syntaxError('a select without a table has no further clauses', branch.start);
  }
}
