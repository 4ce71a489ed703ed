import { PointBatch } from '@tdnode/coordinator';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { LineParser } from './line-parser.ts';
import type { TimeUnit } from './time-unit.ts';

const parser = new LineParser();
const NOW_MS = 1_600_000_000_123;

/** Rows as `measurement series fields seconds.nanoseconds`, and refusals. */
function read(text: string | Buffer, unit: TimeUnit = 'ns', batch = new PointBatch()): unknown[] {
  batch.clear();
  parser.parse(Buffer.from(text), unit, NOW_MS, batch);
  const rows = batch.used.flatMap((one) => {
    one.complete();
    return Array.from({ length: one.rows }, (_, row) => [
      one.name,
      Object.fromEntries(
        one.fields
          .filter((field) => !field.isNull(row))
          .map((field) => [
            field.name,
            field.kind === 'string'
              ? Buffer.from(
                  field.text.subarray(field.offsets[row], field.offsets[row + 1]),
                ).toString()
              : field.kind === 'boolean'
                ? field.numbers[row] === 1
                : (field.exact.get(row) ?? field.numbers[row]),
          ]),
      ),
      one.seconds[row]! + one.nanoseconds[row]! / 1e9,
      one.lines[row],
    ]);
  });
  return [...rows, ...batch.refusals.map(({ line, reason }) => `${line}: ${reason}`)];
}

describe('accepted lines', () => {
  test('every type of value, comments, blank lines, a line without a time', () => {
    const text = `# head\n\n  cpu,host=a f=1.5,g=-2e3,i=3i,u=4u,b=t,s="x" 1500000000000000000\r\ncpu,host=b f=2`;
    expect(read(text)).toEqual([
      ['cpu', { f: 1.5, g: -2000, i: 3, u: 4, b: true, s: 'x' }, 1_500_000_000, 3],
      ['cpu', { f: 2 }, 1_600_000_000.123, 4],
    ]);
  });

  test('escapes in names, tags and strings; strings over several lines', () => {
    const text = String.raw`a\ b,k\,1=v\=1 f\ 1="q\"\\ ,=
x",n=1 1
m n=2 2`;
    const batch = new PointBatch();
    expect(read(text, 's', batch)).toEqual([
      ['a b', { 'f 1': 'q"\\ ,=\nx', n: 1 }, 1, 1],
      ['m', { n: 2 }, 2, 3],
    ]);
    expect([...batch.newSeries.values()]).toEqual([
      { measurement: 'a b', tags: [['k,1', 'v=1']] },
      { measurement: 'm', tags: [], text: 'm' },
    ]);
  });

  test('timestamp units, including times before 1970', () => {
    const time = (unit: TimeUnit, value: string): unknown =>
      (read(`m v=1 ${value}`, unit)[0] as unknown[])[2];
    expect(time('ns', '5')).toBe(5e-9);
    expect(time('us', '1500000000000001')).toBe(1_500_000_000.000001);
    expect(time('ms', '-1')).toBeCloseTo(-0.001, 9);
    expect(time('m', '2')).toBe(120);
    expect(time('h', '1')).toBe(3600);
  });

  test('integers are exact', () => {
    const [[, fields]] = read(
      'm a=9223372036854775807i,b=-9223372036854775808i,c=18446744073709551615u',
    ) as [unknown[]];
    expect(fields).toEqual({ a: 2n ** 63n - 1n, b: -(2n ** 63n), c: 2n ** 64n - 1n });
  });

  test("numbers and strings as TDengine's clients write them", () => {
    expect(read('m a=3i64,b=-5i8,c=255u8,d=1.5f32,e=2f64,f=L"é",g=1e3f64')).toEqual([
      ['m', { a: 3, b: -5, c: 255, d: 1.5, e: 2, f: 'é', g: 1000 }, 1_600_000_000.123, 1],
    ]);
  });

  test('the last of duplicate fields wins, and a missing field is NULL', () => {
    expect(read('m a=1,a=2 1\nm b=3 2\nm a=4 3', 's')).toEqual([
      ['m', { a: 2 }, 1, 1],
      ['m', { b: 3 }, 2, 2],
      ['m', { a: 4 }, 3, 3],
    ]);
  });
});

test('a refused line has a reason and does not affect other lines', () => {
  const bad = [
    ['cpu', 'missing fields'],
    ['cpu v=abc', 'invalid boolean'],
    ['cpu v=1.2.3', 'invalid number'],
    ['cpu v=1f16', 'invalid number'],
    ['cpu v=256u8', 'unable to parse unsigned 256: value out of range'],
    ['cpu v=', 'missing field value'],
    ['cpu v="x', 'unbalanced quotes'],
    ['cpu v=1 2 3', 'bad timestamp'],
    ['cpu v=1 12x', 'bad timestamp'],
    ['cpu,host= v=1', 'missing tag value'],
    ['cpu,=a v=1', 'missing tag key'],
    ['cpu,a=1,a=2 v=1', 'duplicate tags'],
    [',a=1 v=1', 'missing measurement'],
    [
      'cpu v=9223372036854775808i',
      'unable to parse integer 9223372036854775808: value out of range',
    ],
  ];
  for (const [line, reason] of bad)
    expect(read(`ok v=1 1\n${line}`)).toEqual([
      ['ok', { v: 1 }, 1e-9, 1],
      `2: unable to parse '${line}': ${reason}`,
    ]);
  expect(read('m v=1 1\nm v="text",w=1 2\nm v=3 3', 's')).toEqual([
    ['m', { v: 1 }, 1, 1],
    ['m', { v: 3 }, 3, 3],
    '2: field type conflict: input field "v" on measurement "m" is type string, already exists as type float',
  ]);
});

test('the fast path validates numbers and timestamps like the general path', async () => {
  const spelling = fc.oneof(
    fc.double({ noNaN: true, noDefaultInfinity: true }).map(String),
    fc.tuple(fc.integer(), fc.nat(1e6)).map(([whole, part]) => `${whole}.${part}`),
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map((value) => `${value}i`),
    fc.constantFrom(
      '.5',
      '1.',
      '-0',
      '+3',
      '1e3',
      '007',
      '1i',
      '-2i',
      '1.2.3',
      '1.5i',
      '-',
      'i',
      '1x',
      't',
    ),
  );
  const batch = new PointBatch();
  await fc.assert(
    fc.property(spelling, fc.constantFrom('1.5', '2i'), (value, before) => {
      const [, ...second] = read(`m a=${before},b=1 1\nm a=${value},b=2 2`, 's', batch);
      const alone = read(`m a=${value},b=2 2`, 's');
      const isOther = value.endsWith('i') !== before.endsWith('i') || value === 't';
      if (typeof alone[0] === 'string' || isOther) expect(second).toEqual([expect.any(String)]);
      else expect(second).toEqual([[...(alone[0] as unknown[]).slice(0, 3), 2]]);
    }),
    { numRuns: 3000, seed: 1 },
  );
});

test('the fast path validates strings and booleans like the general path', () => {
  const texts = [
    '""',
    '"x, =é"',
    String.raw`"\""`,
    String.raw`"\\"`,
    '"a\nb"',
    '"x"y',
    '"x',
    'L"x"',
    '1',
  ];
  const words = ['t', 'T', 'f', 'F', 'true', 'True', 'TRUE', 'false', 'False', 'FALSE'];
  const others = ['tRUE', 'truE', 'tr', 'trues', 'fals', 'tf', '"t"', '1', 'u'];
  const batch = new PointBatch();
  const check = (before: string, value: string): void => {
    const [first, ...second] = read(`m a=${before},b=1 1\nm a=${value},b=2 2`, 's', batch);
    const alone = read(`\nm a=${value},b=2 2`, 's');
    expect(first).toMatchObject(['m', { b: 1 }, 1, 1]);
    if (value === '1' || value === '"t"') expect(second).toEqual([expect.stringContaining('type')]);
    else expect(second).toEqual(alone);
  };
  for (const value of texts) check('"before"', value);
  for (const value of [...words, ...others]) check('t', value);
});

test('any point round-trips, and arbitrary bytes yield rows or refusals', async () => {
  const name = fc
    .string({ minLength: 1, maxLength: 8 })
    .filter((text) => !/[\n\r\t\\#"]/u.test(text));
  const escape = (text: string): string => text.replaceAll(/[,= ]/gu, String.raw`\$&`);
  const value = fc.double({ noNaN: true, noDefaultInfinity: true });
  const batch = new PointBatch();
  await fc.assert(
    fc.property(name, name, value, fc.nat(2 ** 40), (measurement, field, number, time) => {
      const text = `${escape(measurement)} ${escape(field)}=${number} ${time}`;
      expect(read(text, 's', batch)).toEqual([[measurement, { [field]: number + 0 }, time, 1]]);
    }),
    { numRuns: 2000, seed: 1 },
  );
  const piece = fc.constantFrom('m', ',', '=', ' ', '\\', '"', '1', 'i', 't', '\n', '.', '-', 'é');
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 40 }), (pieces) => {
      const answers = read(pieces.join(''), 'ns', batch);
      expect(answers.length).toBeLessThanOrEqual(pieces.length);
    }),
    { numRuns: 20_000, seed: 2 },
  );
});

test('the lines of a string in a refused point are not read as points', () => {
  expect(read('m v=1 1\nm v="text",s="a\nm v=666 2\n" 2\nm v=3 3', 's')).toEqual([
    ['m', { v: 1 }, 1, 1],
    ['m', { v: 3 }, 3, 5],
    expect.stringMatching(/^2: field type conflict/u),
  ]);
});

test('a line that is not UTF-8 is refused, and its neighbours are kept', () => {
  const gbk = Buffer.from('m,dev=\xbc\xd7 v=1 1\nm v=2 2\nm s="\xd2\xd2" 3', 'latin1');
  expect(read(gbk, 's')).toEqual([
    ['m', { v: 2 }, 2, 2],
    expect.stringMatching(/^1: .*not valid UTF-8/u),
    expect.stringMatching(/^3: .*not valid UTF-8/u),
  ]);
});

test('an error message quotes its line verbatim', () => {
  expect(read('m$& 5%=$`')).toEqual(["1: unable to parse 'm$& 5%=$`': invalid boolean"]);
});
