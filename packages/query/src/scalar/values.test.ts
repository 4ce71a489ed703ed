/** Conditional, numeric and string functions. */
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { call, refusal, resultType, typed } from '../../test/scalar-call.ts';
import type { Plain, Typed } from '../../test/scalar-call.ts';

const of =
  (type: SqlType) =>
  (...values: Plain[]) =>
    typed(type, ...values);
const [int, big, ubig] = [of(SqlType.INT), of(SqlType.BIGINT), of(SqlType.UBIGINT)];
const [float, double, bool] = [of(SqlType.FLOAT), of(SqlType.DOUBLE), of(SqlType.BOOL)];
const [text, nchar, time] = [of(SqlType.BINARY), of(SqlType.NCHAR), of(SqlType.TIMESTAMP)];
const MAX = 2n ** 63n - 1n;
const UMAX = 2n ** 64n - 2n;
type Args = (Plain | Typed)[];

test.each<[string, Args, Plain[]]>([
  ['coalesce', [int(1, null, null), double(2.5, 2.5, null)], [1, 2.5, null]],
  ['coalesce', [null, big(MAX, null), 0], [MAX, 0]],
  ['coalesce', [ubig(UMAX, null), 0], [UMAX, 0]],
  ['coalesce', [null, null], [null]],
  ['ifnull', [text('', null), '无'], ['', '无']],
  ['ifnull', [int(-12, null), 'none'], ['-12', 'none']],
  ['nvl', [time(5, null), '1970-01-02'], [5, 86_400_000]],
  ['nvl2', [text('', null), 1, null], [1, null]],
  ['nullif', [int(0, 1, null), 0], [null, 1, null]],
  ['nullif', [big(MAX, MAX - 1n, 1), big(MAX, MAX, null)], [null, MAX - 1n, 1]],
  ['nullif', [float(Math.fround(0.1), 1), 0.1], [null, 1]],
  ['nullif', [text('', 'a'), ''], [null, 'a']],
  ['iif', [bool(1, 0, null), 'yes', null], ['yes', null, null]],
  ['if', [int(-1, 0, null), 1, 2.5], [1, 2.5, 2.5]],
  ['greatest', [int(1, null, 9, 1), 3, double(2.5, 1, 1, null)], [3, null, 9, null]],
  ['greatest', [big(MAX - 1n), MAX], [MAX]],
  ['greatest', [int(10), '9'], ['9']],
  ['least', [text('b', 'ab', ''), 'abc'], ['abc', 'ab', '']],
  ['least', [time(1, 1e9), '1970-01-02'], [1, 86_400_000]],
  ['is distinct from', [int(1, 1, null, null), double(1, 2, 1, null)], [0, 1, 1, 0]],
  ['is distinct from', [text('', null), null], [1, 0]],
  ['is distinct from', [big(MAX), MAX - 1n], [1]],

  ['exp', [double(0, 1000, null)], [1, null, null]],
  ['ln', [double(Math.E, 0, -1)], [1, null, null]],
  ['log2', [int(8)], [3]],
  ['log10', [int(1000)], [3]],
  ['pi', [], [Math.PI]],
  ['degrees', [Math.PI], [180]],
  ['radians', [180], [Math.PI]],
  ['power', [2, 10], [1024]],
  ['ceiling', [double(1.2, null)], [2, null]],
  ['atan2', [double(1, null), 0], [Math.PI / 2, null]],
  ['mod', [double(5.5, -4, 1, null), double(2, 2, 0, 1)], [1.5, 0, null, null]],
  ['mod', [big(1700000000123456789n, -10), 1000], [789, -10]],
  ['mod', [ubig(UMAX), -10], [4]],
  ['sign', [big(-MAX, 0, 7, null)], [-1, 0, 1, null]],
  ['trunc', [double(-1.9, -0.5, null)], [-1, 0, null]],
  ['truncate', [double(0.29, -1.999, 1e300, null), 2], [0.29, -1.99, 1e300, null]],
  ['truncate', [8888.88, int(-1, -400, 400, null)], [8880, 0, 8888.88, null]],
  ['truncate', [float(Math.fround(0.7)), 1], [Math.fround(0.7)]],
  ['truncate', [big(MAX, -1299), -2], [MAX - 7n, -1200]],

  ['||', [text('a', null, ''), nchar('电', 'b', '')], ['a电', null, '']],
  ['||', ['n', big(-(2 ** 53) + 1, 0, 100)], ['n-9007199254740991', 'n0', 'n100']],
  ['||', [ubig(UMAX), bool(1)], ['18446744073709551614true']],
  ['||', [float(Math.fround(0.1)), time(-1)], ['0.11969-12-31 23:59:59.999']],
  ['||', ['a', null], [null]],
  ['trim', [text('  a b ', '  ', null)], ['a b', '', null]],
  ['trim', ['abacdabab', text('ab', '', null)], ['acd', 'abacdabab', null]],
  ['trim', ['aaa', 'aa'], ['a']],
  ['ltrim', ['电电a电', '电'], ['a电']],
  ['rtrim', ['电a电电', '电'], ['电a']],
  ['replace', [text('aaa', 'bAb', null), 'aa', '电'], ['电a', 'bAb', null]],
  ['replace', ['abc', text('', 'b', 'b'), text('x', '', null)], ['abc', 'ac', null]],
  ['repeat', ['电a', int(2, 0, -1, null)], ['电a电a', '', '', null]],
  ['repeat', ['', MAX], ['']],
  ['substring', ['tdengine', -3, 2], ['in']],
  [
    'substring_index',
    ['a.b.c', '.', int(2, -2, 0, 9, -9, null)],
    ['a.b', 'b.c', '', 'a.b.c', 'a.b.c', null],
  ],
  ['substring_index', ['a电电b', text('电电', ''), -1], ['b', '']],
  [
    'split_part',
    ['a,,c', ',', int(1, 2, 3, 4, 0, -1, -3, -4)],
    ['a', '', 'c', '', '', 'c', 'a', ''],
  ],
  ['split_part', ['abc', '', int(1, 2, null)], ['abc', '', null]],
  ['position', [text('a', '', 'x', null), '电表a'], [3, 1, 0, null]],
  ['strpos', [text('ab', 'c'), 'bc'], [0, 0]],
  ['strpos', ['abc', 'bc'], [2]],
  ['starts_with', [text('abc', 'a', 'Ab', null), 'ab'], [1, 0, 0, null]],
  ['left', ['电表ab', int(1, 0, -1, 9, -9, null)], ['电', '', '电表a', '电表ab', '', null]],
  ['right', ['电表ab', int(3, 0, -1, 9, -9, null)], ['表ab', '', '表ab', '电表ab', '', null]],
  ['ascii', [text('t', '电', '', null)], [116, 231, 0, null]],
  ['char', [77 * 256 + 77, null, '65'], ['MMA']],
  ['crc32', [text('This is a string', '', null)], [141976383, 0, null]],
  ['crc32', [123], [2286445522]],
])('%s, case %#', (name, args, expected) => {
  expect(call(name, args)).toEqual(expected);
});

test.each<[string, Args, string | undefined]>([
  ['coalesce', [int(), int()], 'INT'],
  ['coalesce', [int(), 1.5], 'DOUBLE'],
  ['coalesce', [text(), nchar()], 'NCHAR'],
  ['coalesce', [time(), 1.5], undefined],
  ['nullif', [int(), 1.5], 'INT'],
  ['iif', ['a', 1, 2], undefined],
  ['mod', [int(), 2], 'DOUBLE'],
  ['sign', [float()], 'FLOAT'],
  ['||', [nchar(), 1], 'NCHAR'],
  ['left', [1, 1], undefined],
])('the type of %s, case %#', (name, args, type) => {
  expect(resultType(name, args)).toBe(type);
});

test.each<[string, Args, string]>([
  ['coalesce', [time(1), 'never'], "'never' is used with a timestamp, but is not a time"],
  ['repeat', ['ab', 1e9], 'the result of repeat has 2000000000 bytes, the limit is 16384'],
  [
    'repeat',
    [nchar('电'), int(5000)],
    'the result of repeat has 5000 characters, the limit is 4096',
  ],
  [
    'replace',
    ['a'.repeat(200), 'a', 'b'.repeat(200)],
    'the result of replace has 40000 bytes, the limit is 16384',
  ],
])('%s is refused, case %#', (name, args, detail) => {
  expect(refusal(() => call(name, args))).toBe(detail);
});

test('rand differs between calls unless it has a seed', () => {
  const draws = Array.from({ length: 100 }, () => call('rand', [])[0] as number);
  expect(new Set(draws).size).toBeGreaterThan(90);
  expect(draws.every((value) => value >= 0 && value < 1)).toBe(true);
  expect(call('rand', [7])).toEqual(call('rand', [7]));
  const [first, other, again] = call('rand', [int(7, 8, 7)]);
  expect([first, again]).toEqual([...call('rand', [7]), first]);
  expect(other).not.toBe(first);
});
