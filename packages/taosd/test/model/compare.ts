/** Compares one client's share of a supertable with the model. */
import { until } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Taosd } from '../harness.ts';
import type { Client } from './client.ts';
import {
  tablePrefix,
  type Entity,
  type Field,
  type Row,
  type Supertable,
  type Table,
} from './model.ts';

type Rows = readonly (readonly unknown[])[];

/**
 * Resolves once the cluster's results agree with the model. A read may be stale, may fail during a
 * fault, and may see another client's DDL before the model does, so only a lasting difference is an
 * error. The client must have no statement in flight.
 */
export async function expectModel(client: Client, st: Supertable, via?: Taosd): Promise<void> {
  let last: readonly string[] = ['no complete answer'];
  await until(async () => {
    last = (await compare(client, st, via)) ?? last;
    const history = client.history.slice(-6).join('\n');
    expect(last.slice(0, 10), `${st.path} differs from the model, after:\n${history}\n`).toEqual(
      [],
    );
  });
}

/** The differences; undefined if a query failed. */
async function compare(
  client: Client,
  st: Supertable,
  via: Taosd | undefined,
): Promise<string[] | undefined> {
  const listed = await client.query(`show ${st.db.name}.stables like '${st.name}'`, via);
  if (listed === undefined) return undefined;
  const presence = compareNames('supertable', [st], listed);
  if (listed.length === 0 || presence.length > 0) return presence;
  const described = await client.query(`describe ${st.path}`, via);
  if (described === undefined) return undefined;
  const names = new Set(described.map(([name]) => name));
  const tags = st.tags.filter(({ name }) => names.has(name));
  const columns = st.columns.filter(({ name }) => names.has(name));
  const pattern = `'${tablePrefix(client.id)}%'`;
  const select = (items: readonly string[]): Promise<Rows | undefined> =>
    client.query(`select ${items.join()} from ${st.path} where tbname like ${pattern}`, via);
  const inCatalog = await client.query(`show ${st.db.name}.tables like ${pattern}`, via);
  const inVnodes = await select(['tbname', 'g', ...tags.map(({ name }) => name)]);
  const rows = await select(['tbname', 'ts', 'n', 'v', ...columns.map(({ name }) => name)]);
  if (inCatalog === undefined || inVnodes === undefined || rows === undefined) return undefined;
  const tables = st.tables.filter(({ owner }) => owner === client.id);
  const added = described.filter(([name]) => !['ts', 'v', 'n', 'pad', 'g'].includes(String(name)));
  const mayExpire = (ts: number): boolean =>
    (st.mayExpire || st.db.mayExpire) && client.model.isOld(ts);
  const differences = [
    ...compareNames('column or tag', [...st.columns, ...st.tags], added),
    ...compareNames(
      'table in the catalog',
      tables,
      inCatalog.filter((row) => row[3] === st.name),
    ),
    ...compareNames('table in the vnodes', tables, inVnodes),
  ];
  for (const table of tables) {
    const tagValues = inVnodes.find(([name]) => name === table.name);
    if (tagValues === undefined) continue;
    const own = rows.filter(([name]) => name === table.name);
    differences.push(
      ...compareTags(table, tags, tagValues),
      ...compareRows(table, columns, own, mayExpire),
      ...compareUpdates(table, own),
    );
  }
  const known = new Set(inVnodes.map(([name]) => name));
  const orphan = rows.find(([name]) => !known.has(name));
  return orphan === undefined
    ? differences
    : [...differences, `row without a table: ${orphan.join()}`];
}

/** Compares the names in the first column with what may exist. */
function compareNames(what: string, entities: readonly Entity[], found: Rows): string[] {
  const names = new Set(found.map(([name]) => String(name)));
  const differences = names.size < found.length ? [`a ${what} is listed twice`] : [];
  for (const { name, exists } of entities) {
    const isFound = names.delete(name);
    if (!exists.candidates.includes(isFound))
      differences.push(`${what} ${name} ${isFound ? 'should not exist' : 'is missing'}`);
  }
  return [...differences, ...Array.from(names, (name) => `${what} ${name} was never created`)];
}

function compareTags(
  table: Table,
  tags: readonly Field[],
  [, g, ...values]: Rows[number],
): string[] {
  const differences = g === table.owner ? [] : [`${table.name}: tag g is ${String(g)}`];
  tags.forEach((tag, i) => {
    const candidates: readonly unknown[] = table.tags.get(tag)?.candidates ?? [null];
    if (!candidates.includes(values[i]))
      differences.push(
        `${table.name}: ${tag.name} is ${String(values[i])}, not one of ${JSON.stringify(candidates)}`,
      );
  });
  return differences;
}

function compareRows(
  table: Table,
  columns: readonly Field[],
  found: Rows,
  mayExpire: (ts: number) => boolean,
): string[] {
  const print = (row: Row | undefined): string | undefined =>
    row &&
    JSON.stringify([
      row.id,
      ...columns.map((column) => (row.columns.includes(column) ? column.valueAt(row.id) : null)),
    ]);
  const stored = new Map(found.map(([, ts, , ...values]) => [Number(ts), JSON.stringify(values)]));
  const differences = stored.size < found.length ? [`${table.name} has a timestamp twice`] : [];
  for (const ts of new Set([...table.rows.keys(), ...stored.keys()])) {
    const candidates = table.rows.get(ts)?.candidates.map(print) ?? [undefined];
    const row = stored.get(ts);
    if (candidates.includes(row) || (row === undefined && mayExpire(ts))) continue;
    const expected = candidates.map((one) => one ?? 'no row').join(' or ');
    differences.push(`${table.name} at ${ts} has ${row ?? 'no row'}, expected ${expected}`);
  }
  return differences;
}

function compareUpdates(table: Table, found: Rows): string[] {
  return found.flatMap(([, ts, n, v]) => {
    const row = table.rows.get(Number(ts))?.candidates.find((one) => one?.id === v);
    // `compareRows` reports a row that the model does not have.
    if (row === undefined) return [];
    const { least, most } = row.updates;
    if (typeof n === 'number' && least <= n && n <= most) return [];
    return `${table.name} at ${Number(ts)} has ${String(n)} updates, expected ${least} to ${most}`;
  });
}
