/** The fast path for numbers stores and refuses exactly what the tokenizer and `convert` do. */
import { SqlType, readSubmit, seededRandom, timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ColumnBuffer } from './column-buffer.ts';
import { InsertParser } from './insert-parser.ts';
import { NumberReader } from './number-reader.ts';
import { TokenReader } from './token.ts';
import { convert } from './value.ts';

const zone = timeZone('UTC');
const TYPES =
  'BOOL TINYINT SMALLINT INT BIGINT UTINYINT USMALLINT UINT UBIGINT FLOAT DOUBLE TIMESTAMP'.split(
    ' ',
  );
const LIMITS = [7n, 8n, 15n, 16n, 31n, 32n, 53n, 63n].flatMap((bits) =>
  [-2n, -1n, 0n, 1n].flatMap((by) => [`${2n ** bits + by}`, `-${2n ** bits + by}`]),
);
const ODD = [
  '-0',
  '-0.0',
  '0000000000000000000007',
  `0.${'0'.repeat(21)}3`,
  `0.${'0'.repeat(22)}3`,
];

function* numerals() {
  const random = seededRandom(5);
  const below = (n) => Math.floor(random.next() * n);
  const digits = (most) => Array.from({ length: 1 + below(most) }, () => below(10)).join('');
  yield* [...LIMITS, ...ODD];
  for (let i = 0; i < 3000; i++)
    yield `${below(3) === 0 ? '-' : ''}${digits(i % 2 === 0 ? 5 : 18)}${below(2) === 0 ? `.${digits(14)}` : ''}`;
}

/** The column with the value in row 0; undefined if the reader leaves it to the general path. */
function read(column, text) {
  const buffer = new ColumnBuffer(column, false);
  buffer.reserve(1);
  const reader = new NumberReader();
  reader.use(Buffer.from(`${text})    `));
  expect(reader.read([buffer], 0, 0), text).toBe(reader.index === 1 ? text.length + 1 : 0);
  return reader.index === 1 ? buffer : undefined;
}

test.each(TYPES)('%s', (name) => {
  const column = { name: 'v', type: SqlType[name], bytes: 8, colId: 2 };
  let taken = 0;
  for (const text of numerals()) {
    const fast = read(column, text.length % 2 === 0 ? text : `  ${text}\n`);
    if (fast === undefined) continue;
    taken++;
    const token = new TokenReader();
    token.read(Buffer.from(`${text})`), 0, text.length + 1);
    const { value, reason } = convert(token, column, { zone, precision: 'ms', nowMs: 0 });
    expect(reason, text).toBeUndefined();
    const general = new ColumnBuffer(column, false);
    general.reserve(1);
    general.set(0, value);
    expect(fast.bytes.join(), text).toBe(general.bytes.join());
  }
  expect(taken).toBeGreaterThan(100);
});

test.each([
  '',
  '-',
  '--1',
  '- 1',
  '1-',
  '1.',
  '.5',
  '-.5',
  '1..2',
  '1.2.3',
  '1 2',
  '1 .5',
  '1. 5',
  '1e3',
  '0x1',
  '1,',
  '1:',
  '/1',
])('%j is not a plain number', (text) => {
  expect(read({ name: 'v', type: SqlType.DOUBLE, bytes: 8, colId: 2 }, text)).toBeUndefined();
});

test('a statement cut anywhere is refused, or has its complete rows', () => {
  const columns = [SqlType.TIMESTAMP, SqlType.FLOAT, SqlType.INT].map((type, i) => ({
    name: `c${i}`,
    type,
    bytes: 8,
    colId: i + 1,
  }));
  const schema = {
    ordinal: 0,
    schemaUid: 1,
    schema: { version: 1, columns, tags: [] },
    precision: 'ms',
    update: 0,
    database: 0,
  };
  const parser = new InsertParser({
    generation: 0,
    findTable: () => 0,
    isSupertable: () => false,
    uid: () => 1,
    vgId: () => 2,
    schema: () => schema,
  });
  const whole = 'insert into t values (1600000000000,  -12.5 ,12345678  )(1600000000001,1,2)';
  const accepted = [];
  for (let end = 1; end <= whole.length; end++) {
    // The bytes after the end are there, as in a pooled buffer.
    const sql = Buffer.from(whole).subarray(0, end);
    try {
      const { parts } = parser.parse(sql, { databaseName: 'd', database: 0, zone, nowMs: 0 });
      accepted.push([whole[end - 1], readSubmit(parts[0].payload)[0].rows]);
    } catch (error) {
      expect(error.name, whole.slice(0, end)).toBe('TaosError');
    }
  }
  expect(accepted).toEqual([
    [')', 1],
    [')', 2],
  ]);
});
