import { NO_SOURCE_COLUMN } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { statesOf } from './states.ts';

/** The functions of release 0.4.0, with their states in the order that its dumps have. */
const RELEASED = {
  avg: 'avg count',
  count: 'count',
  first: 'first first_time',
  last: 'last last_time',
  max: 'max',
  min: 'min',
  spread: 'min max',
  stddev: 'count avg var_pop',
  sum: 'sum count',
};

test('the functions of old dumps keep their states and the order of those', () => {
  const calls = Object.keys(RELEASED).map((name) => ({ name, sourceColId: 2 }));
  const states = calls.map((call) => {
    const own = statesOf([call]).filter(({ sourceColId }) => sourceColId !== NO_SOURCE_COLUMN);
    return [call.name, own.map(({ name }) => name).join(' ')];
  });
  expect(Object.fromEntries(states)).toEqual(RELEASED);
});
