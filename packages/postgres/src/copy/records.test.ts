import { Account } from '@tdnode/common';
import { describe, expect, test } from 'vitest';
import { errorFields } from '../wire/errors.ts';
import { BinaryReader } from './binary-reader.ts';
import { parseCopy } from './parse-copy.ts';
import { MAX_RECORD_BYTES } from './record-reader.ts';
import { RecordWriter } from './record-writer.ts';
import { TextReader } from './text-reader.ts';

type Row = (string | null)[];
const NAMES = ['a', 'b'];

/** The rows, or the error with its line. */
function read(
  options: string,
  data: Uint8Array,
  size: number,
  memory = new Account().claim(),
): Row[] | string {
  const { format } = parseCopy(`copy t from stdin ${options}`);
  const reader =
    format.name === 'binary'
      ? new BinaryReader(NAMES, memory)
      : new TextReader(format, NAMES, memory);
  const rows: Row[] = [];
  try {
    for (let at = 0; at < data.length + size; at += size) {
      if (at < data.length) reader.push(data.subarray(at, at + size));
      else reader.end();
      while (reader.next())
        rows.push(
          Array.from(reader.starts, (start, i) =>
            start < 0 ? null : reader.bytes.toString('utf8', start, reader.ends[i]),
          ),
        );
    }
    return rows;
  } catch (error) {
    expect(error).toHaveProperty('sqlState', '22P04');
    return `${reader.line}: ${(error as Error).message}`;
  }
}

/** Reads the data in pieces of several sizes, which must make no difference. */
function readSplit(options: string, data: string | Uint8Array): Row[] | string {
  const whole = read(options, Buffer.from(data), 1 << 24);
  for (const size of [1, 2, 3, 7]) expect(read(options, Buffer.from(data), size)).toEqual(whole);
  return whole;
}

function write(options: string, rows: readonly Row[]): Buffer {
  const writer = new RecordWriter(parseCopy(`copy t to stdout ${options}`).format, NAMES);
  for (const row of rows)
    row.forEach((text, i) =>
      writer.field(i, Buffer.from(text ?? ''), text === null ? -1 : Buffer.byteLength(text)),
    );
  writer.end();
  const payloads = writer.take();
  expect(payloads.rows).toBe(rows.length);
  return Buffer.from(payloads.bytes);
}

describe('reading', () => {
  test.each<[string, string, Row]>([
    ['', '\\N\t\\\\N\n', [null, '\\N']],
    ['', ' NULL \t', [' NULL ', '']],
    ['', '\\1011\\x414\\xg\\8\t\\b\\f\\n\\r\\t\\v\r\n', ['A1A4xg8', '\b\f\n\r\t\v']],
    ['', 'a\\\tb\\\nc\t\\303\\251\n\\.\n', ['a\tb\nc', 'é']],
    ["with delimiter as '|' null as ''", '|"\r', [null, '"']],
    ['csv', ',""\n', [null, '']],
    ['csv', '\uFEFF"a""\r\n\\.\n", x"y,"z \r\n', ['a"\r\n\\.\n', ' xy,z ']],
    ['csv header', '"x\ny"\n#,NULL', ['#', 'NULL']],
    ['(format csv, header match)', 'a,"b"\n1,2', ['1', '2']],
    ["csv quote '''' escape '\\'", "'\\'\\\\\\n',\\\n", ["'\\\\n", '\\']],
    ['(format csv, force_null (a), force_not_null (b))', '"",', [null, '']],
    ["csv null 'NA' force not null b", 'NA,NA', [null, 'NA']],
  ])('%s %j', (options, data, row) => {
    expect(readSplit(options, data)).toEqual([row]);
  });

  test.each([
    ['csv', '"\n\n",2\n3;4\n', '4: missing data for column "b"'],
    ['csv', '1,2,', '1: extra data'],
    ['csv', '1,2\n\n', '2: the line is empty'],
    ['csv', '1,2\n3,"4\n5,6\n', '2: a quote is not closed'],
    ['csv', '1,2\n3,4\r5,6\n', '2: the line ends with CR'],
    ['(header match)', 'b\ta\n', '1: field 1 of the header is "b"'],
    ['', '\\.\n1\t2\n', '2: data follows the end marker'],
    ['', '1\t2\\.\n', 'not alone'],
    ['', '1\t2\\', 'ends with a backslash'],
    ['binary', 'x'.repeat(20), 'signature'],
  ])('%s refuses %j', (options, data, message) => {
    expect(readSplit(options, data)).toContain(message);
  });

  test('holds one record, up to a limit', () => {
    const memory = new Account().claim();
    expect(read('csv', Buffer.from('1,2\n'.repeat(20_000)), 101, memory)).toHaveLength(20_000);
    expect(memory.bytes).toBeLessThan(500);
    expect(read('', Buffer.alloc(MAX_RECORD_BYTES + 1, 'x'), 16)).toContain('more than');
  });

  test('refuses binary data that is cut within a row', () => {
    const data = write('binary', [['ab', null]]);
    for (let end = 20; end < data.length - 2; end++)
      expect(readSplit('binary', data.subarray(0, end))).toBe('1: the data ends too early');
  });
});

describe.each(['', "(delimiter '|', header)", 'csv', "csv header null 'N' escape '\\'", 'binary'])(
  'with the options %j',
  (options) => {
    test('what is written reads back', () => {
      const parts = ['\uFEFF', '', '\\', '.', 'N', '"', ',', '|', '\t', '\n', '\r', ' ', '😀'];
      const rows = parts.flatMap((a) =>
        parts.flatMap((b): Row[] => [
          [a + b, null],
          [a, b],
        ]),
      );
      expect(readSplit(options, write(options, rows))).toEqual(rows);
    });

    test('any changed byte gives rows or a format error, however the data is split', () => {
      const data = write(options, [
        ['a"\\', null],
        ['', '\n'],
      ]);
      for (let at = 0; at < data.length; at++)
        for (const byte of [0, 9, 10, 13, 34, 92, 127, 255])
          readSplit(options, data.with(at, byte));
    });
  },
);

test('force_quote spares the header and NULL', () => {
  expect(String(write('csv header force quote *', [['1', null]]))).toBe('a,b\n"1",\n');
});

test.each([
  ["t from 'rows.csv'", 'a file or program on the server'],
  ["t to program 'true'", 'a file or program on the server'],
  ['(drop table t) to stdout', 'expected a select'],
  ['(select 1) from stdin', 'expected to'],
  ['t from stdin csv where a > 1', 'where is not supported'],
  ['t from stdin (format json)', "not 'json'"],
  ["t from stdin quote '\"'", 'no option quote'],
  ['t from stdin csv csv', 'given twice'],
  ["t from stdin delimiter '\\t'", 'one ASCII character'],
  ["t from stdin delimiter 'n'", 'occurs in escapes'],
  ["t from stdin csv null ','", 'cannot contain'],
  ["t from stdin encoding 'latin1'", 'must be UTF8'],
  ['t to stdout (header match)', 'true or false'],
])('copy %s is refused', (text, message) => {
  let refusal = '';
  try {
    parseCopy(`copy ${text}`);
  } catch (error) {
    refusal = errorFields(error).message;
  }
  expect(refusal).toContain(message);
});
