/**
 * A continuous query is stored as SQL, so the columns and tags that it uses must not be renamed.
 */
import { assert, invalidOperation } from '@tdnode/common';
import type { StreamDefinition, TableMeta } from '@tdnode/contracts';
import {
  namesIn,
  parseStatement,
  printTableName,
  tablesOf,
  type RenameColumn,
  type RenameTag,
} from '@tdnode/sql';
import { streamDefinitions } from '../cluster/stream-assignment.ts';
import type { SdbState } from '../sdb/state.ts';
import { tableMeta } from './tables.ts';

/** Throws TSC_INVALID_OPERATION, naming the continuous query, if one depends on the old name. */
export function requireNoStreamUses(
  state: SdbState,
  table: TableMeta,
  { kind, name }: RenameColumn | RenameTag,
): void {
  const isColumn = kind === 'renameColumn';
  const isTime = name === table.schema.columns[0]!.name;
  for (const stream of streamDefinitions(state)) {
    const names = namesIn(stream.sql);
    const isWritten = isColumn && !isTime && stream.uid === table.uid;
    const isNamed = names.has(name) || (isColumn && names.has('*'));
    if (!isWritten && !(isNamed && reads(state, stream, table))) continue;
    const target = printTableName({ db: stream.db, name: stream.table });
    throw invalidOperation(
      'name is used by a continuous query',
      `the continuous query of ${target} ${isWritten ? 'writes' : 'reads'} ${name}: run kill stream ${stream.id}, rename, and create the query again`,
    );
  }
}

/** Whether the query reads this table or one of its child tables. */
function reads(
  state: SdbState,
  { sql, sessionDb, dialect }: StreamDefinition,
  table: TableMeta,
): boolean {
  const select = parseStatement(sql, { dialect });
  assert(select.kind === 'select', 'a continuous query must be a SELECT');
  return tablesOf(select).some(
    ({ db = sessionDb, name }) =>
      db === table.db && tableMeta(state.dbs.get(db)!, name)?.schemaUid === table.schemaUid,
  );
}
