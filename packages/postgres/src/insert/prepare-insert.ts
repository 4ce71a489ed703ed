/** INSERT as a prepared statement. It keeps only syntax, so it follows changes of the schema. */
import { postgresTypeOf, type Column, type StopSignal } from '@tdnode/common';
import { inferFromCast, type Expression, type ParameterTypes } from '@tdnode/sql';
import { prepareOrdinary } from '../statements/ordinary.ts';
import { SharedTrees } from '../statements/shared-trees.ts';
import type { PreparedStatement, ResultShape, StatementHost } from '../statements/statement.ts';
import { describeValues } from './computed-values.ts';
import { insertValues } from './insert.ts';
import { checkConflict } from './on-conflict.ts';
import { parseInsert, type InsertQuery, type InsertValues } from './parse-insert.ts';
import { resolveClauses } from './resolve-clauses.ts';
import { atOnce } from './steps.ts';
import { Targets, columnsOf } from './target.ts';

const shared = new SharedTrees<InsertValues | InsertQuery>();

/** Parses an INSERT, and yields where the caller can pause. Throws TaosError. */
export function* prepareInsert(
  text: string,
  host: StatementHost,
): Generator<void, PreparedStatement> {
  const insert = shared.get(text, (own) => atOnce(parseInsert(own))) ?? (yield* parseInsert(text));
  if (insert.kind === 'query') return prepareQuery(insert, host);
  return {
    isWrite: true,
    describe: (types, signal) => describe(insert, types, host, signal),
    execute: (parameters, signal) => insertValues(insert, parameters, host, signal),
  };
}

function prepareQuery(insert: InsertQuery, host: StatementHost): PreparedStatement {
  const { text, table, columns, conflict } = insert;
  if (conflict === undefined) return prepareOrdinary(text, host);
  const prepared = prepareOrdinary(text.slice(0, conflict.start), host, { rule: conflict.rule });
  return {
    isWrite: true,
    describe: (types, signal) => prepared.describe(types, signal),
    async execute(parameters, signal) {
      const target = await Targets.current(table, host);
      checkConflict(conflict, target, columnsOf(target, columns));
      return prepared.execute(parameters, signal);
    },
  };
}

/** A parameter that is a whole value has the type of its column. */
async function describe(
  insert: InsertValues,
  types: ParameterTypes,
  host: StatementHost,
  signal: StopSignal,
): Promise<ResultShape | undefined> {
  if (types.isComplete && insert.returning === undefined) return undefined;
  const resolved = await Targets.use(insert.tables, host, (targets) =>
    resolveClauses(insert, targets, host, signal),
  );
  const computed: Expression[] = [];
  const inferRow = (row: readonly Expression[], columns: readonly Column[]): void => {
    for (const [i, value] of row.entries()) {
      if (value.kind === 'parameter') types.infer(value, postgresTypeOf(columns[i]!.type).name);
      else if (!inferFromCast(value, types)) computed.push(value);
    }
  };
  for (const { clause, columns, tags } of resolved) {
    inferRow(clause.using?.tags ?? [], tags);
    for (const row of clause.rows) inferRow(row, columns);
  }
  if (!types.isComplete) await describeValues(computed, types, { text: insert.text, host, signal });
  return resolved[0]!.returned;
}
