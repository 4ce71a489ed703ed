import { expect, test } from 'vitest';
import { parseConfig } from '../config/load.ts';
import { TextStreamDecoder, decodeText } from './decode.ts';

const bytes = (...parts: (string | number[])[]) =>
  Buffer.concat(parts.map((part) => Buffer.from(part)));
const GBK = [0xb9, 0xf8, 0xc2, 0xaf];
const TEXT = 'ts,锅炉\r\n👍\ufffd\ufeff';

test.each([
  ['UTF-8', bytes(TEXT), undefined, TEXT],
  ['a BOM overrides the name', bytes(`\ufeff${TEXT}`), 'gbk', TEXT],
  ['UTF-16LE', Buffer.from(`\ufeff${TEXT}`, 'utf16le'), undefined, TEXT],
  ['UTF-16BE', Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16(), undefined, TEXT],
  ['UTF-16LE without a BOM', Buffer.from(TEXT, 'utf16le'), 'utf-16le', TEXT],
  ['NULs after the first line', bytes('a\nb\0'), undefined, 'a\nb\0'],
  ['NULs in named UTF-8', bytes('a\0b\0'), 'utf8', 'a\0b\0'],
  ["Windows' Korean", bytes([0x8c, 0x63, 0xb9, 0xe6]), 'euc-kr', '똠방'],
  ['GBK', bytes('a', GBK), 'CP936', 'a锅炉'],
  ['Windows-1252', bytes([0x80, 0xb0, 0x93]), 'windows-1252', '€°“'],
  ['nothing', bytes(), undefined, ''],
])('%s, whole and byte by byte', (_, input, encoding, expected) => {
  expect(decodeText(input, encoding)).toBe(expected);
  const decoder = new TextStreamDecoder(encoding);
  const pieces = [...input].map((byte) => decoder.push(Uint8Array.of(byte)));
  expect(pieces.join('') + decoder.end()).toBe(expected);
});

test.each([
  [bytes('a\nb\n', GBK), undefined, 'line 3 is not valid UTF-8'],
  [bytes('abcd', [0xe9, 0x94]), undefined, 'line 1 is not valid UTF-8'],
  [bytes('a\nb', [0xb9, 0x20], 'cd'), 'gbk', 'line 2 is not valid GBK'],
  [bytes([0xff, 0xfe, 0, 0]), undefined, 'NUL characters, as in UTF-32'],
  [Buffer.from('ts,v', 'utf16le'), undefined, 'without a byte order mark'],
  [Buffer.from('\nts,v', 'utf16le'), 'gbk', 'without a byte order mark'],
  [Buffer.from('ts,v', 'utf16le').swap16(), undefined, 'without a byte order mark'],
  [bytes('a\rb\r', GBK), undefined, 'line 3 is not valid UTF-8'],
  [bytes('a'), 'ansi', 'unknown encoding "ansi"'],
])('invalid input is refused: %#', (input, encoding, message) => {
  expect(() => decodeText(input, encoding)).toThrow(message);
});

test('the line is found in a later chunk, which begins inside a character', () => {
  const input = bytes('a\nb锅\nc\nd', GBK);
  const decoder = new TextStreamDecoder();
  expect(decoder.push(input.subarray(0, 4))).toBe('a\nb');
  expect(() => decoder.push(input.subarray(4))).toThrow('line 4 is not valid UTF-8');
});

test('taos.cfg: UTF-16, CR line ends, charset, and invalid bytes only in comments', () => {
  const load = (input: Uint8Array) =>
    parseConfig(input, 'taos.cfg', { fqdn: 'h', timezone: 'UTC', locale: 'C' });
  for (const input of [
    Buffer.from('\ufeffkeep 365\r\n', 'utf16le'),
    bytes('# a\rkeep 365\r'),
    bytes('keep 365 # ', GBK),
  ])
    expect(load(input)).toMatchObject({ config: { keep: 365 }, problems: [] });
  expect(load(bytes('logDir /', GBK, '\ncharset GBK')).config.logDir).toBe('/锅炉');
  expect(load(bytes('logDir /锅炉\ncharset GBK')).config.logDir).toBe('/锅炉');
  expect(load(Buffer.from('# a\nkeep 365', 'utf16le')).problems).toMatchObject([
    { level: 'error', text: expect.stringMatching(/UTF-16.*save the file as UTF-8/) },
  ]);
  expect(load(bytes('\nlogDir /', GBK)).problems).toMatchObject([
    { level: 'error', line: 2, text: expect.stringContaining('not valid UTF-8') },
  ]);
});
