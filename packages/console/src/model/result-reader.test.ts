/**
 * Parsing does not depend on where the response is split: the same bytes are fed in chunks of every
 * size.
 */
import { timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ResultReader, readTime } from './result-reader.ts';

const answer =
  '{"status":"succ","code":0,"head":["ts","a,\\"data\\":[","big","f"],"column_meta":[["ts",9,8],["a",8,20],["big",5,8],["f",7,8]],' +
  '"data":[["2021-01-01T08:00:00.123456789+0800","x\\"],[\\\\",9007199254740993,1.500000000],["2021-01-01T08:00:01.000000000+0800",null,null,-2]],"rows":2,"truncated":true}';

test.each([1, 2, 3, 7, 50, answer.length])('chunks of %i characters', (size) => {
  const reader = new ResultReader(timeZone('Asia/Shanghai'));
  for (let at = 0; at < answer.length; at += size) reader.push(answer.slice(at, at + size));
  expect([reader.isComplete, reader.isTruncated, reader.rows]).toEqual([true, true, 2]);
  const [ts, a, big, f] = reader.columns;
  expect(ts!.numbers[0]).toBe(Date.UTC(2021, 0, 1, 0, 0, 0, 123));
  expect(ts!.nanos[0]).toBe(456789);
  expect(ts!.textAt(0)).toBe('2021-01-01 08:00:00.123456789');
  expect([a!.name, a!.textAt(0), a!.isNull(1)]).toEqual(['a,"data":[', 'x"],[\\', true]);
  expect([big!.textAt(0), big!.isNull(1)]).toEqual(['9007199254740993', true]);
  expect([f!.numbers[0], f!.numbers[1]]).toEqual([1.5, -2]);
});

test('a response that ends early is not complete', () => {
  const reader = new ResultReader(timeZone('Asia/Shanghai'));
  reader.push(answer.slice(0, -60));
  expect(reader.isComplete).toBe(false);
});

test('no rows', () => {
  const reader = new ResultReader(timeZone('Asia/Shanghai'));
  reader.push(
    '{"status":"succ","code":0,"head":["a"],"column_meta":[["a",4,4]],"data":[],"rows":0}',
  );
  expect([reader.isComplete, reader.rows]).toEqual([true, 0]);
});

test.each([1, 3, 500])('JSON and VARBINARY in chunks of %i characters', (size) => {
  const values = ['{"a":"}],\\"","b":null}', '"x,]"', '-1.5', 'true', 'null'];
  const rows = values.map((value) => `[${value},"7f82"]`).join();
  const text = `{"head":["j","b"],"column_meta":[["j",15,4095],["b",16,4]],"data":[${rows}],"rows":5}`;
  const reader = new ResultReader(timeZone('Asia/Shanghai'));
  for (let at = 0; at < text.length; at += size) reader.push(text.slice(at, at + size));
  expect(reader.columns[0]!.texts).toEqual([...values.slice(0, -1), null]);
  expect(reader.columns[1]!.textAt(4)).toBe('\\x7F82');
});

test.each([
  '2021-01-01T05:30:00.123+0530',
  '2021-01-01T05:30:00.123+05:30',
  '2020-12-31T20:30:00.123-03:30',
  '2021-01-01T00:00:00.123Z',
])('the time %s', (text) => {
  expect(readTime(text, timeZone('UTC'))).toMatchObject({
    ms: 1_609_459_200_123,
    nanos: 0,
    digits: 3,
  });
});
