import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { TokenKind, TokenReader } from '../insert/token.ts';
import { patternOf, textOf, dequote, lowerOutsideQuotes, quote, quoteEscaped } from './quoted.ts';

test('names and expressions keep backslashes and end at a quote that is not doubled', () => {
  expect(dequote(`'a''b'`)).toBe(`a'b`);
  expect(dequote(`"we""ird"`)).toBe('we"ird');
  expect(dequote(`"quo\\"te"`)).toBe('quo\\');
  expect(dequote(`'dev\\_1'`)).toBe('dev\\_1');
  expect(dequote(`'a"b'`)).toBe('a"b');
});

test('in strings a backslash is literal, except before a quote or another backslash', () => {
  expect(textOf(`'it\\'s'`, 2)).toBe(`it's`);
  expect(textOf(`'c:\\temp'`, 2)).toBe('c:\\temp');
  expect(textOf(`'c:\\\\temp'`, 2)).toBe('c:\\temp');
  expect(textOf(`'a''b'`, 2)).toBe(`a'b`);
});

test('dialect 3 has the escapes of TDengine 3', () => {
  expect(textOf(String.raw`'a\nb\tc\rd'`, 3)).toBe('a\nb\tc\rd');
  expect(textOf(String.raw`'\'\"\\n'`, 3)).toBe(String.raw`'"\n`);
  expect(textOf(String.raw`'\%\_\x7f'`, 3)).toBe(String.raw`\%\_\x7f`);
  expect(textOf(String.raw`'\q\é\😀'`, 3)).toBe('qé😀');
});

test.each([2, 3] as const)(
  'an INSERT in dialect %i reads strings as the parser does',
  async (dialect) => {
    const parts = fc.constantFrom(
      'a',
      ' ',
      "''",
      '"',
      '\\t',
      "\\'",
      '\\"',
      '\\\\',
      '\\é',
      '\\n',
      '\\%',
    );
    const contents = fc.array(parts).map((all) => all.join(''));
    const reader = new TokenReader();
    reader.dialect = dialect;
    await fc.assert(
      fc.property(contents, (content) => {
        const token = `'${content}'`;
        const sql = Buffer.from(token);
        expect(reader.read(sql, 0, sql.length)).toBe(sql.length);
        expect(reader.kind).toBe(TokenKind.STRING);
        expect(Buffer.from(reader.bytes.subarray(reader.from, reader.to)).toString()).toBe(
          textOf(token, dialect),
        );
      }),
      { seed: 1 },
    );
  },
);

test('in regular expressions a backslash is literal, except before a quote', () => {
  expect(patternOf(`'it\\'s%'`)).toBe(`it's%`);
  expect(patternOf(`'a\\_b'`)).toBe('a\\_b');
});

test('each quoting function is inverted by its reader', async () => {
  const texts = fc.string({ unit: fc.constantFrom('a', 'n', '%', '\n', ' ', "'", '"', '\\', 'é') });
  await fc.assert(
    fc.property(texts, (text) => {
      expect(textOf(quoteEscaped(text), 2)).toBe(text);
      expect(textOf(quoteEscaped(text), 3)).toBe(text);
      const token = `"${text.replaceAll('\\', '').replaceAll('"', '""')}"`;
      expect(dequote(quote(dequote(token)))).toBe(dequote(token));
    }),
    { seed: 1 },
  );
});

test('column names are lower-cased outside quotes', () => {
  expect(lowerOutsideQuotes('SUM(I) + MAX(F)')).toBe('sum(i) + max(f)');
  expect(lowerOutsideQuotes(`I + 'A' + "B"`)).toBe(`i + 'A' + "B"`);
  expect(lowerOutsideQuotes(`'it\\'s A' + A`)).toBe(`'it\\'s A' + a`);
  expect(lowerOutsideQuotes(`A /* it's */ + B`)).toBe(`a /* it's */ + b`);
});
