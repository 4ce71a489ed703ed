import { expect, test } from 'vitest';
import type { ColumnSpec } from '../job.ts';
import { cellLines } from './lines.ts';

const columns: readonly ColumnSpec[] = [
  { name: 'a', type: 'DOUBLE', width: 0 },
  { name: 'b', type: 'NCHAR', width: 10 },
];
const read = (data: string | Uint8Array, options = {}) =>
  cellLines(
    { file: 's.csv', bytes: Buffer.from(data), options, precision: 'ms', onNote() {} },
    columns,
  );

test('unquoted strings are quoted', () => {
  expect(read(`1,it's 北京\n2,'a,b'\r\n\n3,"x\\"y"\n4,\nNULL, z \n`)).toEqual([
    "1,'it''s 北京'",
    "2,'a,b'",
    `3,'x"y'`,
    '4,NULL',
    "NULL,'z'",
  ]);
});

test('files from spreadsheets', () => {
  expect(read('\ufeffReadings\r\nb;a\r\nx;1,5\r\n')).toEqual(["1.5,'x'"]);
  const gbk = Uint8Array.of(0x31, 0x2c, 0xb9, 0xf8);
  expect(read(gbk, { encoding: 'gbk' })).toEqual(["1,'锅'"]);
  expect(() => read(gbk)).toThrow(/s\.csv: line 1 is not valid UTF-8.*csv_options/);
});

test('a bad line is named', () => {
  expect(() => read('1,a\n\n2\n')).toThrow('s.csv: line 3: 1 field(s) instead of 2');
  expect(() => read('1,a\nx,b\n')).toThrow('s.csv: line 2: column a: "x" is not a number');
  expect(() => read('\n')).toThrow('s.csv has no lines');
});
