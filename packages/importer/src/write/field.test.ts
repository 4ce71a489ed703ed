/** Whatever a writer quotes, the reader returns unchanged, however the text is split. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { quoteEscaped } from '@tdnode/sql';
import { RFC_4180 } from '../read/quote-styles.ts';
import { RecordReader } from '../read/record-reader.ts';
import { csvField, needsQuotes, spreadsheetField } from './field.ts';

const unit = fc.constantFrom(
  ...`'"\\,;\n\r\t =+-@#a中\u00a0\u3000\ufeff\u2003`,
  'NULL',
  'null',
  '👍',
);
const text = fc.string({ unit, maxLength: 5 });

test.each([
  ['programs', csvField, false],
  ['spreadsheets', spreadsheetField, true],
  ['the shell', (value) => (value === null ? 'NULL' : quoteEscaped(value)), false],
] as [string, (value: string | null) => string, boolean][])(
  'round trip for %s',
  async (_, write, hasEscapedFormulas) => {
    const rows = fc.array(fc.tuple(fc.option(text), fc.option(text)));
    await fc.assert(
      fc.property(
        rows,
        fc.integer({ min: 1, max: 9 }),
        fc.constantFrom('\n', '\r\n'),
        (values, size, end) => {
          const file = values
            .map((row) => row.map((value) => write(value)).join(',') + end)
            .join('');
          const reader = new RecordReader({
            ...RFC_4180,
            hasSingleQuotes: true,
            hasEscapedFormulas,
          });
          const pieces = file.match(new RegExp(`[^]{1,${size}}`, 'gu')) ?? [];
          const records = [...pieces.flatMap((piece) => reader.push(piece)), ...reader.end()];
          expect(records.map(({ fields }) => fields)).toEqual(values);
        },
      ),
      { seed: 5, numRuns: 500 },
    );
  },
);

test('bytes are quoted exactly when their text is', async () => {
  await fc.assert(
    fc.property(text, (value) => {
      const bytes = Buffer.from(`x${value}y`);
      expect(needsQuotes(bytes, 1, bytes.length - 1)).toBe(csvField(value) !== value);
    }),
    { seed: 6, numRuns: 2000 },
  );
});

test('a spreadsheet sees no formula', () => {
  const fields = ['=1+1', ' @x', '-2', 'x;=1', 'a=b'].map((value) => spreadsheetField(value));
  expect(fields).toEqual([`"'=1+1"`, `"' @x"`, `"'-2"`, '"x;=1"', 'a=b']);
});
