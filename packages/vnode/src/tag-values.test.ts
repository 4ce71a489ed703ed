import { SqlType } from '@tdnode/common';
import { ANY_VALUE, tagValueHash, valueHashOf } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { Meta } from './meta/meta.ts';
import { findUnlistedTags, readTagValues } from './tag-values.ts';

const hashOf = (value: number): number => tagValueHash(1, 2, valueHashOf(value));
const sorted = (...values: number[]): Uint32Array => Uint32Array.from(values, hashOf).sort();

/** The tables `a` and `b` have the values 10 and 20 of the tag `k`. */
function sampleMeta(): Meta {
  const meta = new Meta();
  const columns = [{ colId: 1, name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 }];
  const tags = [{ colId: 2, name: 'k', type: SqlType.INT, bytes: 4 }];
  const tables = [
    { uid: 5, name: 'a', tags: [10] },
    { uid: 6, name: 'b', tags: [20] },
  ];
  meta.applyAll([
    { kind: 'putSchema', uid: 1, name: 's', isStable: true, schema: { version: 1, columns, tags } },
    { kind: 'createTables', schemaUid: 1, tables },
  ]);
  return meta;
}

const setTag = (value: number) => ({ kind: 'setTag', uid: 5, colId: 2, value }) as const;

test('the values include those that were replaced after the guard, but not before it', async () => {
  const meta = sampleMeta();
  meta.applyAll([setTag(11), { kind: 'guardTags', number: 7 }, setTag(12), setTag(13)]);
  expect(await readTagValues(meta, 0)).toEqual({
    lastChange: 0,
    coversFrom: 7,
    hashes: sorted(11, 12, 13, 20),
  });
});

test('a vnode that has not kept all replaced values promises no history', async () => {
  const restarted = sampleMeta();
  restarted.applyAll([{ kind: 'guardTags', number: 0 }, setTag(11)]);
  const busy = sampleMeta();
  busy.apply({ kind: 'guardTags', number: 7 });
  for (let value = 0; value < 70_000; value++) busy.apply(setTag(value));
  for (const meta of [sampleMeta(), restarted, busy])
    expect(await readTagValues(meta, 0)).not.toHaveProperty('coversFrom');
});

test('a value is unlisted unless the set has it, or any value of its tag', async () => {
  const unlisted = async (hashes: Uint32Array): Promise<string[]> =>
    (await findUnlistedTags(sampleMeta(), { lastSplit: 0, hashes })).map(({ table }) => table);
  expect(await unlisted(sorted(10))).toEqual(['b']);
  expect(await unlisted(sorted(10, 20))).toEqual([]);
  expect(await unlisted(Uint32Array.of(tagValueHash(1, 2, ANY_VALUE)))).toEqual([]);
});
