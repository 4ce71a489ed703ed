/** The table that a writer writes to. */
import { SqlType, typeName, type Precision, type TimeZone } from '@tdnode/common';
import { boundTableName, findExactTables, printTableName } from '@tdnode/sql';
import { collectRows } from '../sql/collect-rows.ts';
import type { SqlClient } from '../sql/sql-client.ts';
import { catalogOf } from './bind-here.ts';
import { invalidCall, shown } from './errors.ts';
import { Field } from './field.ts';

/** A table or supertable, as it was when its writer was opened. */
export interface Target {
  readonly db: string;
  readonly name: string;
  readonly precision: Precision;
  readonly columns: readonly Field[];
  readonly tags: readonly Field[];
}

/** Looks up a table with statements that need no right to read it. `zone` is for times in strings. */
export async function describeTarget(
  client: SqlClient,
  table: string,
  zone: TimeZone,
): Promise<Target> {
  if (typeof table !== 'string')
    throw invalidCall(`a table's name is a string, not ${shown(table)}`);
  const [exact] = await findExactTables([{ text: table, db: client.db }], catalogOf(client));
  const { db: givenDb = client.db, name } = exact ?? boundTableName(table);
  if (givenDb === undefined)
    throw invalidCall(`no database is selected: name the table as <database>.${table}`);

  const databases = await client.consume('show databases', { dialect: 2 }, collectRows);
  // The server reads the name of a connection's database in the same two ways.
  const database =
    databases.rows.find((row) => row[0] === givenDb) ??
    databases.rows.find((row) => row[0] === givenDb.toLowerCase());
  const db = String(database?.[0] ?? givenDb);
  const describe = `describe ${printTableName({ db, name })}`;
  const described = await client.consume(describe, { dialect: 2 }, collectRows);
  if (database === undefined) throw invalidCall(`database ${db} cannot be written to`);
  const precisionAt = databases.columns.findIndex((column) => column.name === 'precision');
  const precision = database[precisionAt] as Precision;

  const columns: Field[] = [];
  const tags: Field[] = [];
  for (const [fieldName, declared, length, note] of described.rows) {
    const type = Object.values(SqlType).find((one) => typeName(one) === declared);
    if (type === undefined) throw invalidCall(`this client cannot write the type ${declared}`);
    const field = new Field(
      { name: String(fieldName), type, bytes: Number(length) },
      precision,
      zone,
    );
    (note === 'TAG' ? tags : columns).push(field);
  }
  return { db, name, precision, columns, tags };
}
