/** The oracle of the fast path is a converter that sees only one time. */
import { timeZone, type Precision } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { TimeConverter } from './time-converter.ts';
import type { TimeReading } from './time-reading.ts';

const anyTime = fc
  .tuple(
    // Lord Howe changes its clocks by half an hour, on the two days in April and October.
    fc.constantFrom(
      '2024-03-31 02',
      '2024-10-27T02',
      '2024-04-07 01',
      '2024-10-06 02',
      '1969-12-31 23',
      '2024-02-30 08',
    ),
    fc.array(
      fc.tuple(
        fc.constantFrom(':00', ':29', ':30', ':59', ':60', ':5x'),
        fc.constantFrom(':00', ':59', ':60', ''),
        fc.constantFrom('', '', '.5', '.25', '.125', '.1259', '.', ',5'),
        fc.constantFrom('', '', '', 'Z', '+05:30', '-06:00', ' PM'),
      ),
      { minLength: 30, maxLength: 30 },
    ),
  )
  .map(([hour, rests]) => rests.map((rest) => hour + rest.join('')));

test.each<[string, Precision]>([
  ['Europe/Berlin', 'ms'],
  ['Australia/Lord_Howe', 'ns'],
  ['UTC', 'us'],
])('times in %s and %s are the same after others of their hour', async (zone, precision) => {
  const reading = {
    unit: 'date',
    orders: ['ymd'],
    hasPeriods: false,
    zone: timeZone(zone),
  } as unknown as TimeReading;
  const outcomeOf = (converter: TimeConverter, text: string) => {
    const ticks = converter.convert(text);
    return typeof ticks === 'object'
      ? ticks
      : [ticks, converter.ms, converter.nanos, converter.shiftMs];
  };
  await fc.assert(
    fc.property(anyTime, (texts) => {
      const converter = new TimeConverter(reading, precision);
      for (const text of texts)
        expect(outcomeOf(converter, text), text).toEqual(
          outcomeOf(new TimeConverter(reading, precision), text),
        );
    }),
    { numRuns: 60 },
  );
});
