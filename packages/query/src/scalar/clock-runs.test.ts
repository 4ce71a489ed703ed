import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { call, typed } from '../../test/scalar-call.ts';

const MINUTE = 60_000;

/** The second changes its clock by half an hour, and the third did so one minute after midnight. */
test.each([
  ['Europe/Berlin', '2023-10-29T01:00Z'],
  ['Australia/Lord_Howe', '2023-04-01T15:00Z'],
  ['America/St_Johns', '2005-10-30T02:31Z'],
])('runs of rows around a change of the clock in %s give what each row gives', (zone, change) => {
  const ascending = Array.from(
    { length: 120 },
    (_, i) => Date.parse(change) - 50 * MINUTE + (i * 5 * MINUTE) / 6,
  );
  const times = [...ascending, null, ...ascending.toReversed(), 9e15];
  for (const name of ['day', 'hour', 'minute'])
    expect(call(name, [typed(SqlType.TIMESTAMP, ...times)], { zone })).toEqual(
      times.flatMap((time) => call(name, [typed(SqlType.TIMESTAMP, time)], { zone })),
    );
});
