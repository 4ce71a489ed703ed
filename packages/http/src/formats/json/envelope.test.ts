/** The JSON envelope, byte for byte. */
import { SqlType, TaosError, invalidOperation } from '@tdnode/common';
import { expect, test } from 'vitest';
import {
  affectedResponse,
  affectedResponse3,
  errorResponse,
  noticeResponse,
  resultPrefix,
  resultSuffix,
} from './envelope.ts';

const column = (name: string) => ({ name, type: SqlType.INT, bytes: 4 });

test('head and column_meta carry the column names as written', () => {
  expect(resultPrefix([column('a"b'), column('x\ty')])).toBe(
    '{"status":"succ","code":0,"head":["a\\"b","x\\ty"],"column_meta":[["a\\"b",4,4],["x\\ty",4,4]],"data":[',
  );
  expect(resultSuffix(2, false)).toBe('],"rows":2}');
  expect(resultSuffix(2, true)).toBe('],"rows":2,"truncated":true}');
});

test('acknowledgements', () => {
  expect(affectedResponse(7)).toBe(
    '{"status":"succ","code":0,"head":["affected_rows"],"column_meta":[["affected_rows",4,4]],"data":[[7]],"rows":1}',
  );
  expect(affectedResponse(0, [column('c1')])).toContain('"head":["c1"],"column_meta":[["c1",4,4]]');
});

test('double quotes in an error become single quotes', () => {
  expect(errorResponse(invalidOperation('no "x"'))).toBe(
    '{"status":"error","code":512,"desc":"invalid SQL: invalid operation: no \'x\'"}',
  );
  expect(errorResponse(new TaosError(3))).toBe(
    '{"status":"error","code":3,"desc":"Authentication failure"}',
  );
  expect(noticeResponse('t')).toBe('{"status":"succ","code":0,"desc":"t"}');
});

test('a row count carries its warning in both formats', () => {
  const warning = 'database "d" has one copy';
  for (const json of [affectedResponse(0, undefined, warning), affectedResponse3(0, warning)])
    expect(JSON.parse(json)).toMatchObject({ data: [[0]], rows: 1, warning });
});
