import { requireRepresentable } from '@tdnode/codec';
import { DB_OPTIONS, defaultDbOptions } from '@tdnode/common';
import { BUILD_LEVEL, OLDEST_LEVEL, sdbRecord } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { storableOptions } from './storable-options.ts';

const optional = DB_OPTIONS.filter(({ field, printed }) => field && printed === 'if set');
const everything = {
  ...defaultDbOptions(),
  ...Object.fromEntries(optional.map(({ field }) => [field, 4])),
  alteredUpdate: 1,
  tracksRemovals: true,
};

test.each([OLDEST_LEVEL, BUILD_LEVEL])('level %i can store what is left', (level) => {
  const { options } = storableOptions(everything, level);
  const record = { kind: 'putDb', name: 'd', created: 0, options } as const;
  expect(() => requireRepresentable(sdbRecord, record, level)).not.toThrow();
  expect(options).toMatchObject({ ...defaultDbOptions(), future: 4 });
});

test("nothing is left out at this build's level", () => {
  expect(storableOptions(everything, BUILD_LEVEL)).toEqual({ options: everything, remarks: [] });
});
