import { syntaxError, type Column, type StopSignal } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import type { WriteTarget } from '@tdnode/coordinator';
import type { StatementHost } from '../statements/statement.ts';
import { checkConflict } from './on-conflict.ts';
import type { InsertClause, InsertValues } from './parse-insert.ts';
import { resolveReturning, type Returned } from './returning.ts';
import { TBNAME, columnsOf, pickColumns, type Targets } from './target.ts';

/** A clause with the table, columns and tags that its values go to. */
export interface ResolvedClause {
  readonly clause: InsertClause;
  readonly target: WriteTarget;
  readonly columns: readonly Column[];
  readonly tags: readonly Column[];
  readonly returned: Returned | undefined;
}

/** Matches the values of an INSERT with columns and tags. Rejects with TaosError. */
export async function resolveClauses(
  { clauses, conflict, rule, returning }: InsertValues,
  targets: Targets,
  { account }: StatementHost,
  signal: StopSignal,
): Promise<ResolvedClause[]> {
  const resolved: ResolvedClause[] = [];
  for (const clause of clauses) {
    if (resolved.length > 0 && account.isDue()) await account.pause();
    signal.throwIfAborted();
    const { table, using, rows } = clause;
    const target = using ? targets.addChild(table, using.supertable) : targets.get(table);
    const columns = columnsOf(target, clause.columns);
    const all = using ? target.schema.tags : [];
    const tags = using?.names
      ? pickColumns(all, using.names, `"${using.supertable.name}" has no tag`)
      : all;
    checkCount(using?.tags ?? [], tags);
    for (const row of rows) checkCount(row, columns);
    if (conflict !== undefined) checkConflict(conflict, target, columns);
    const isKnown = (column: Column): boolean =>
      columns.includes(column) || (rule !== 'overwrite' && column !== TBNAME);
    const returned = returning && resolveReturning(returning, target, isKnown);
    resolved.push({ clause, target, columns, tags, returned });
  }
  return resolved;
}

function checkCount(row: readonly Expression[], columns: readonly Column[]): void {
  if (row.length === columns.length) return;
  const names = columns.map(({ name }) => name).join(', ');
  throw syntaxError(
    `${row.length} value(s) instead of ${columns.length}, for (${names})`,
    row[0]!.start,
  );
}
