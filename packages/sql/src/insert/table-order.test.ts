/** A parser that has learned the order of tables reads every statement as a fresh parser does. */
import { SqlType, seededRandom, timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { InsertCatalog, TableSchema } from './catalog.ts';
import { InsertParser, type InsertContext, type InsertResult } from './insert-parser.ts';
import { decodeName } from './name-token.ts';

const schema: TableSchema = {
  ordinal: 0,
  schemaUid: 7,
  schema: {
    version: 1,
    columns: [
      { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 },
      { name: 'v', type: SqlType.INT, bytes: 4, colId: 2 },
    ],
    tags: [],
  },
  precision: 'ms',
  update: 0,
  database: 0,
};

const NAMES = ['t1', 't10', 't100', 't2', 'device_0001', 'device_0002', `long_${'x'.repeat(185)}`];

/** Databases a and b with the same table names; `shift` changes which table each name refers to. */
class Tables implements InsertCatalog {
  generation = 0;
  shift = 0;
  findDatabase = (name: Parameters<InsertCatalog['findDatabase']>[0]): number =>
    ['a', 'b'].indexOf(decodeName(name));
  findTable = (database: number, name: Parameters<InsertCatalog['findTable']>[1]): number => {
    const index = NAMES.indexOf(decodeName(name));
    return index < 0 ? -1 : database * NAMES.length + ((index + this.shift) % NAMES.length);
  };
  databaseName = (database: number): string => 'ab'[database]!;
  isSupertable = (): boolean => false;
  uid = (table: number): number => 100 + table;
  vgId = (): number => 2;
  schema = (): TableSchema => schema;
}

const encoder = new TextEncoder();

function outcome(parser: InsertParser, sql: string, context: InsertContext): unknown {
  try {
    const result: InsertResult = parser.parse(encoder.encode(sql), context);
    if (result.kind === 'needs') return result;
    return result.parts.map(({ vgId, payload }) => [vgId, Buffer.from(payload).toString('hex')]);
  } catch (error) {
    return String(error);
  }
}

test('gives the same result in any table order, and after catalog changes', () => {
  const random = seededRandom(3);
  const below = (n: number): number => Math.floor(random.next() * n);
  const tables = new Tables();
  const parser = new InsertParser(tables);
  let first = 0;
  for (let i = 0; i < 3000; i++) {
    if (below(50) === 0) {
      tables.shift++;
      tables.generation++;
    }
    if (below(4) === 0) first = below(NAMES.length);
    const clauses = Array.from({ length: 1 + below(5) }, (_, k) => {
      const at = below(8) === 0 ? below(NAMES.length) : first + k;
      const name = NAMES[at % NAMES.length]!;
      const place = ['a.', 'a.', 'b.', '', 'A.'][below(20) === 0 ? below(5) : i % 4]!;
      const data = [
        'values (1, 2)',
        'values(1,2)',
        '(ts, v) values (1, 3)',
        'file',
        'valuesx (1,2)',
        `/*${' '.repeat(70)}*/ VALUES(1,2),`,
      ];
      return `${place}${below(30) === 0 ? `${name}0` : name} ${data[below(15) === 0 ? 3 + below(3) : below(3)]!}`;
    });
    const refused: string[] = [];
    const mayWrite = (db: string): void => {
      refused.push(db);
      if (db === 'b' && i % 7 === 0) throw new Error('may not write to b');
    };
    const context = {
      databaseName: 'ab'[i % 2]!,
      database: i % 2,
      zone: timeZone('UTC'),
      nowMs: 1,
      ...(i % 3 === 0 ? { mayWrite } : {}),
    };
    const sql = `insert into ${clauses.join(' ')}`;
    expect(outcome(parser, sql, context), sql).toEqual(
      outcome(new InsertParser(tables), sql, context),
    );
  }
});
