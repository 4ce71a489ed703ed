import { requireRepresentable } from '@tdnode/codec';
import { DB_OPTIONS, defaultDbOptions } from '@tdnode/common';
import { BUILD_LEVEL, Level, sdbRecord } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { storableOptions } from './storable-options.ts';

const optional = DB_OPTIONS.filter(({ field, printed }) => field && printed === 'if set');
const everything = {
  ...defaultDbOptions(),
  ...Object.fromEntries(optional.map(({ field }) => [field, 4])),
  alteredUpdate: 1,
  tracksRemovals: true,
};

test.each([...new Set(Object.values(Level))])('level %i can store what is left', (level) => {
  const { options } = storableOptions(everything, level);
  const record = { kind: 'putDb', name: 'd', created: 0, options } as const;
  expect(() => requireRepresentable(sdbRecord, record, level)).not.toThrow();
  expect(options).toMatchObject({ ...defaultDbOptions(), future: 4 });
});

test('only what a user has set is worth a remark', () => {
  expect(storableOptions(everything, BUILD_LEVEL)).toEqual({ options: everything, remarks: [] });
  expect(storableOptions({ ...defaultDbOptions(), tracksRemovals: true }, 36).remarks).toEqual([]);
  expect(storableOptions(everything, 36).remarks).toEqual([
    expect.stringContaining('vgroups is left out'),
    expect.stringContaining('max_size is left out'),
    expect.stringContaining('update is 2 as at the creation'),
  ]);
});
