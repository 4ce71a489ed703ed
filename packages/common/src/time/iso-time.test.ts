import { expect, test } from 'vitest';
import { scanIsoTime, type IsoSpelling } from './iso-time.ts';
import { parseTimestamp } from './timestamp-literal.ts';
import { timeZone } from './zone.ts';

const SPELLINGS: readonly IsoSpelling[] = ['plain', 'compact', 'postgres'];
const NOON = Date.UTC(2024, 1, 29, 12);

test.each<[string, readonly IsoSpelling[], number, string, number | undefined]>([
  ['2024-02-29 12:00:00', SPELLINGS, NOON, '', undefined],
  ['2024-02-29T12:01:02.050Z', SPELLINGS, NOON + 62_000, '050', 0],
  ['2024-02-29 12:00:00.0123456789', ['plain', 'compact'], NOON, '0123456789', undefined],
  ['2024-02-29t12:00 -01:30', ['compact', 'postgres'], NOON, '', -5_400_000],
  ['2024-02-29 11:59:60', ['compact', 'postgres'], NOON, '', undefined],
  ['20240229T1200+24', ['compact'], NOON, '', 86_400_000],
  ['2024-2-29 UTC', ['postgres'], Date.UTC(2024, 1, 29), '', 0],
  ['2024-02-29 12:00+00:01:02', ['postgres'], NOON, '', 62_000],
  ['2023-02-29 12:00:00', SPELLINGS, NaN, '', undefined],
  ['2024-02-29 24:00:00', ['compact', 'postgres'], NaN, '', undefined],
  ['2024-02-29 12:00:00+01:60', ['compact'], NOON, '', NaN],
])('%s is read by %j only', (text, accepting, localMs, fraction, offsetMs) => {
  for (const spelling of SPELLINGS) {
    const expected = accepting.includes(spelling) ? { localMs, fraction, offsetMs } : undefined;
    expect(scanIsoTime(text, spelling)).toEqual(expected);
  }
});

test('fields have the same limits as in SQL literals', () => {
  const clocks = ['23:59:61', '24:00:00', '00:60:00', '00:00:62'];
  const offsets = ['Z', '-24:59', '+25:00', '+00:60'];
  for (const text of clocks.flatMap((clock) => offsets.map((to) => `2024-02-29T${clock}${to}`))) {
    const { localMs, offsetMs } = scanIsoTime(text, 'compact')!;
    expect(localMs - offsetMs!).toBe(parseTimestamp(text, 'ms', timeZone('UTC')));
  }
});
