/** `describe`, `show create table`, `show create stable`. */
import {
  ErrorCode,
  SqlType,
  TaosError,
  declaredType,
  exactText,
  shortestFloat,
  sqlTypes,
  typeName,
  varbinaryText,
  type Column,
  type TagValue,
} from '@tdnode/common';
import type { AdminResult, Session, TableMeta } from '@tdnode/contracts';
import { printLiteral, printName, type Describe, type ShowCreateTable } from '@tdnode/sql';
import { requireTable } from '../catalog/tables.ts';
import { requireDb, stateOf, type Context } from '../context.ts';
import { permittedTables } from '../rights/permitted-tables.ts';
import { TableRights } from '../rights/table-rights.ts';
import type { DbState } from '../sdb/db-state.ts';
import { int, rowsResult, text } from './rows.ts';

const describeColumns = [text('Field', 64), text('Type', 20), int('Length'), text('Note', 8)];

export function describe(context: Context, statement: Describe, session: Session): AdminResult {
  const db = requireDb(context, statement.table.db, session);
  const { schema } = requireTable(db, statement.table.name);
  return rowsResult(describeColumns, [
    ...schema.columns.map((column) => [column.name, typeName(column.type), column.bytes, '']),
    ...schema.tags.map((tag) => [tag.name, typeName(tag.type), tag.bytes, 'TAG']),
  ]);
}

export async function showCreateTable(
  context: Context,
  statement: ShowCreateTable,
  session: Session,
): Promise<AdminResult> {
  const db = requireDb(context, statement.table.db, session);
  const table = requireTable(db, statement.table.name);
  if (statement.isSupertable && table.kind !== 'stable') {
    throw new TaosError(ErrorCode.TSC_INVALID_VALUE, undefined, {
      detail: `${table.name} is not a supertable`,
    });
  }
  if (table.kind === 'child') await requireTagValues(context, db, table, session);
  const comment = db.comments.get(table.uid);
  const ttl = db.ttls.get(table.uid);
  const keep = db.schemaByUid.get(table.uid)?.keep;
  const sql =
    (table.kind === 'child' ? await childSql(context, table) : tableSql(table)) +
    (comment === undefined ? '' : ` COMMENT ${printLiteral({ form: 'string', text: comment })}`) +
    (ttl === undefined ? '' : ` TTL ${ttl.days}`) +
    (table.isLocked === true ? ' SCHEMA_LOCK 1' : '') +
    (keep === undefined ? '' : ` KEEP ${keep}`);
  return rowsResult(
    [text('Table', 64), text('Create Table', Buffer.byteLength(sql))],
    [[table.name, sql]],
  );
}

/**
 * Throws unless the user may read the table's tag values, which the right `insert` does not allow.
 */
async function requireTagValues(
  context: Context,
  db: DbState,
  table: TableMeta,
  { user }: Session,
): Promise<void> {
  const rights = new TableRights(stateOf(context), db, [user]);
  const [permitted] = await permittedTables(context, rights, ['tags'], [table]);
  if (permitted === undefined) throw rights.refusal(table.name, 'tags');
}

function tableSql({ name, schema }: TableMeta): string {
  const tags = schema.tags.length === 0 ? '' : ` TAGS (${schema.tags.map(columnSql).join(',')})`;
  return `create table ${printName(name)} (${schema.columns.map(columnSql).join(',')})${tags}`;
}

function columnSql({ name, type, bytes }: Column): string {
  return `${printName(name)} ${declaredType({ type, bytes })}`;
}

async function childSql(context: Context, table: TableMeta): Promise<string> {
  await context.sender.catchUp([context.sdb.state.vgroups.find(table.vgId)!.vgroup]);
  const values = await context.vnodes.tags({ vgId: table.vgId, uid: table.uid });
  const tags = table.schema.tags.map((tag, i) => tagSql(tag, values?.[i] ?? null));
  const supertable = printName(table.stableName ?? '');
  return `CREATE TABLE ${printName(table.name)} USING ${supertable} TAGS (${tags.join(',')})`;
}

/** Prints a tag value as a SQL literal that parses back to it. */
function tagSql(tag: Column, value: TagValue): string {
  if (value === null) return 'NULL';
  switch (sqlTypes[tag.type].family) {
    case 'string':
      return `"${exactText(value as Uint8Array).replaceAll(/["\\]/g, '\\$&')}"`;
    case 'bytes':
      return `"${varbinaryText(value as Uint8Array)}"`;
    case 'json':
      return printLiteral({ form: 'string', text: exactText(value as Uint8Array) });
    case 'bool':
      return value === 0 ? 'false' : 'true';
    case 'float':
      return tag.type === SqlType.FLOAT ? shortestFloat(Number(value)) : String(value);
    case 'signed':
    case 'unsigned':
    case 'timestamp':
      return String(value);
  }
}
