import { SqlType, timeZone, type Precision } from '@tdnode/common';
import { parseStatement, type Delete } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { findSlips } from './slips.ts';

const column = (name: string, type: SqlType) => ({ colId: 0, name, type, bytes: 8 });
const columns = [
  column('ts', SqlType.TIMESTAMP),
  column('seen', SqlType.TIMESTAMP),
  column('v', SqlType.BIGINT),
];

function slipsOf(text: string, precision: Precision = 'ms'): string[] {
  const sql = text.startsWith('update') ? text : `delete from t where ${text}`;
  const context = { schema: { version: 1, columns, tags: [] }, precision, zone: timeZone('UTC') };
  return findSlips(parseStatement(sql, { dialect: 3 }) as Delete, context);
}

test.each([
  ['ts < now - 30', 'in now - 30, the number is read as 30 milliseconds'],
  ['ts < now() - 3600', '3600 milliseconds'],
  ['ts < current_timestamp - 30', '30 milliseconds'],
  ['ts < today() - 7', '7 milliseconds'],
  ['ts < now - 30 * 86400', '2592000 milliseconds'],
  ['ts < now - 100 * 86400', '8640000 milliseconds'],
  ['ts + 30 < now', '30 milliseconds'],
  ['ts < 30 + now', '30 milliseconds'],
  ['ts < current_date - 1n - 2', '2 milliseconds'],
  ['ts < now - 1d - 2', '2 milliseconds'],
  ["ts < '2024-03-01' + 1", '1 milliseconds'],
  ['v = 1 and ts in (select ts from u where ts > now - 5)', '5 milliseconds'],
  ['update t set seen = seen + 8 where true', '8 milliseconds'],
  ['ts < current_date - 30 * 86400', '2592000 milliseconds'],
  ['ts < (select max(ts) from t) - 7', '7 milliseconds'],
  ['now - ts > 30', 'in now - ts > 30, the number is read as 30 milliseconds'],
  ['30 < current_date - ts', '30 milliseconds'],
  ['now - ts::date > 30', '30 milliseconds'],
  ['ts < now - 6M', '6M is read as 6 minutes, and months are 6n'],
  ["ts < now - interval '6M'", '6 minutes'],
  ['ts >= 1709424000', "which is '1970-01-20 18:50:24.000'"],
  ['20240303 <= _c0', "which is '1970-01-01 05:37:20.303'"],
  ['ts between 0 and 1709424000000000000', 'a time after the year 9999'],
  ['seen < 1709424000000000', 'a time after the year 9999'],
])('%s is a slip', (text, part) => {
  expect(slipsOf(text)).toEqual([expect.stringContaining(part)]);
});

test.each([
  'ts < now - 30d',
  'ts < now - 6m',
  'ts < current_date - 30',
  'ts < current_date - 86400000',
  'current_date - ts::date > 30',
  'now - ts > 30d',
  'now - ts > 3600000',
  'v < (select max(v) from t) - 7',
  'ts < now - 60000',
  'ts < now - 86400000',
  'ts < now - 30 * 24 * 3600 * 1000',
  'ts >= 0 and ts < 1709424000000',
  'ts < 9223372036854775807',
  'v - 30 > 1709424000',
  'seen - ts > 30',
  'seen - ts - 5 > 30',
])('%s is none', (text) => {
  expect(slipsOf(text)).toEqual([]);
});

test("numbers are read in the database's unit", () => {
  expect(slipsOf('ts < now - 86400000', 'ns')).toEqual([expect.stringContaining('nanoseconds')]);
  expect(slipsOf('ts > 1709424000000', 'us')).toEqual([expect.stringContaining('1970-01-20')]);
  expect(slipsOf('ts > 1709424000000000000', 'ns')).toEqual([]);
});
