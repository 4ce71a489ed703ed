/** Compares a database with its model, by SQL. */
import { expect } from 'vitest';
import {
  UNKNOWN,
  columnsOf,
  literal,
  namesOf,
  tagsOf,
  timeOf,
  typeOf,
  type Cells,
  type Field,
  type Named,
  type Result,
  type Schema,
  type Site,
} from './site.ts';

/** It must have exactly the model's tables, fields, tags and rows. The model learns what it left open. */
export async function expectSite(site: Site): Promise<void> {
  expectNames(site.db, site.supertables, await site.query('show stables'));
  expectNames(site.db, site.liveTables, await site.query('show tables'));
  for (const schema of site.liveSchemas) {
    await expectFields(site, schema);
    if (schema.isSupertable) await expectTags(site, schema);
    await expectRows(site, schema);
  }
}

function expectLines(what: string, actual: readonly string[], expected: readonly string[]): void {
  const lacks = expected.filter((line) => !actual.includes(line));
  const has = actual.filter((line) => !expected.includes(line));
  const message = `${what} lacks [${lacks.join('; ')}] and has [${has.join('; ')}]`;
  expect(actual.toSorted(), message).toEqual(expected.toSorted());
}

function expectNames(what: string, objects: readonly Named[], listed: Result): void {
  const names = listed.map((row) => String(Object.values(row)[0]));
  // The pipe chooses the number after `_old`.
  for (const object of objects.filter(({ name }) => name.endsWith('_old'))) {
    const free = names.filter((name) => !namesOf(objects).includes(name));
    object.name = free.find((name) => name.startsWith(object.name)) ?? object.name;
  }
  expectLines(what, names, namesOf(objects));
}

async function expectFields(site: Site, schema: Schema): Promise<void> {
  const name = site.nameOf(schema);
  const described = (await site.query(`describe ${name}`)).slice(1);
  expectNames(`${site.db}.${name}`, schema.fields, described);
  const actual = described
    .map((row) => Object.values(row))
    .map(
      ([field, type, bytes]) =>
        `${field} ${/INT/u.test(String(type)) ? String(type).toLowerCase() : `binary(${bytes})`}`,
    )
    .filter((line) => !line.startsWith('plant '));
  const expected = schema.fields
    .filter((field) => field.name !== 'plant')
    .map((field) => `${field.name} ${typeOf(field)}`);
  expectLines(`${site.db}.${name}`, actual, expected);
}

async function expectTags(site: Site, schema: Schema): Promise<void> {
  const tags = tagsOf(schema);
  const found = await site.query(
    `select distinct tbname, ${namesOf(tags).join()} from ${schema.name}`,
  );
  const expected = site.tablesOf(schema).map((table) => {
    const actual = found.find(({ tbname }) => tbname === table.name);
    return `${table.name} ${expectedLine(tags, table.tags, actual)}`;
  });
  const actual = found.map((row) => `${row.tbname} ${actualLine(tags, row)}`);
  expectLines(site.db, actual, expected);
}

async function expectRows(site: Site, schema: Schema): Promise<void> {
  const columns = columnsOf(schema);
  const found = await site.query(
    `select tbname, cast(ts as bigint) as ms, ${namesOf(columns).join()} from ${site.nameOf(schema)}`,
  );
  const expected: string[] = [];
  for (const { name, rows, optional } of site.tablesOf(schema)) {
    for (const [slot, cells] of rows) {
      const actual = found.find(({ tbname, ms }) => tbname === name && ms === timeOf(slot));
      if (actual === undefined && optional.has(slot)) rows.delete(slot);
      else expected.push(`${name} ${timeOf(slot)} ${expectedLine(columns, cells, actual)}`);
    }
    optional.clear();
  }
  const actual = found.map((row) => `${row.tbname} ${row.ms} ${actualLine(columns, row)}`);
  expectLines(site.db, actual, expected);
}

function actualLine(fields: readonly Field[], row: Result[number]): string {
  return fields.map(({ name }) => `${name}=${literal(row[name])}`).join();
}

function expectedLine(fields: readonly Field[], cells: Cells, actual?: Result[number]): string {
  for (const { id, name } of fields)
    if (cells.get(id) === UNKNOWN) cells.set(id, actual?.[name] ?? null);
  return fields.map(({ id, name }) => `${name}=${literal(cells.get(id))}`).join();
}
