/** Compares the catalog with that of a real PostgreSQL. */
import { reservePorts } from '@tdnode/launch';
import { Client, types, type FieldDef } from 'pg';
import { beforeAll, expect, test } from 'vitest';
import { startPostgres } from '../../../scripts/bench/own-postgres.mjs';
import { replay, SHOP, TOOL_STATEMENTS } from '../../postgres/test/modelled-tools.ts';
import { taosd } from '../test/shared-server.ts';

let ours: Client;
let theirs: Client;

beforeAll(async () => {
  const ports = await reservePorts();
  const stop = await startPostgres(ports.port);
  const login = { host: '127.0.0.1', user: 'root', password: 'taosdata', database: 'postgres' };
  ours = new Client({ ...login, port: taosd.postgresPort });
  theirs = new Client({ ...login, port: ports.port });
  await Promise.all([ours.connect(), theirs.connect()]);
  await theirs.query(`create schema shop; set search_path = shop; ${SHOP}`);
  return async () => {
    await Promise.all([ours.end(), theirs.end()]);
    await stop();
    ports.release();
  };
});

const { BOOL, BYTEA, FLOAT4, FLOAT8, INT2, INT4, INT8, NUMERIC, OID, TIMESTAMPTZ, VARCHAR, XID } =
  types.builtins;
/** TDnode's types for those of PostgreSQL's catalog. All others are `varchar`. */
const OWN_TYPES = new Map<number, number>([
  ...[BOOL, BYTEA, FLOAT4, FLOAT8, INT2, INT4, INT8, OID, TIMESTAMPTZ].map(
    (oid) => [oid, oid] as const,
  ),
  [NUMERIC, FLOAT8],
  [XID, INT8],
]);

test('every table and view has the same columns', async () => {
  const { rows } = await theirs.query<{ name: string }>(
    "select table_schema || '.' || table_name as name from information_schema.tables where table_schema <> 'shop'",
  );
  expect(rows.length).toBeGreaterThan(200);
  for (const { name } of rows) {
    const fieldsIn = async (client: Client): Promise<FieldDef[]> =>
      (await client.query(`select * from ${name} limit 1`)).fields;
    expect(
      (await fieldsIn(ours)).map((field) => [field.name, field.dataTypeID]),
      name,
    ).toEqual(
      (await fieldsIn(theirs)).map((field) => [
        field.name,
        OWN_TYPES.get(field.dataTypeID) ?? VARCHAR,
      ]),
    );
  }
});

test('the listed types are those of PostgreSQL', async () => {
  const sql = `select oid, typname, typnamespace, typlen, typbyval, typtype, typcategory, typarray,
    typinput, typoutput, typreceive, typsend, typalign from pg_type`;
  const { rows } = await ours.query(sql);
  expect(rows).not.toEqual([]);
  expect((await theirs.query(sql)).rows).toEqual(expect.arrayContaining(rows));
});

test.each(TOOL_STATEMENTS)('PostgreSQL returns the expected rows: $name', async (statement) => {
  expect(await replay(theirs, statement)).toEqual(statement.rows);
});
