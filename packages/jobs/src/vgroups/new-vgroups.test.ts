import { ErrorCode } from '@tdnode/common';
import type { Context } from '@tdnode/mnode';
import { expect, test } from 'vitest';
import { NewVgroup } from './new-vgroups.ts';

const SOUND = { isComplete: true, digest: { rows: 5, hash: 1n }, expiredRows: 0 };

/** Three replicas, which are halfway at the first call. The last one ends with `last`. */
function digestWith(last: object) {
  const { signal } = new AbortController();
  const begun = new Set<number>();
  const images = (id: number) => ({
    digestSeed: async () => {
      if (begun.has(id)) return id === 3 ? last : SOUND;
      begun.add(id);
      return { isComplete: false, digest: { rows: id } };
    },
  });
  const job = { id: 1, signal, message: '', doneBytes: 0, totalBytes: 0 };
  const vgroup = new NewVgroup({ images } as unknown as Context, job, 2, [1, 2, 3]);
  return vgroup.digest({} as never, () => {});
}

test('replicas are compared once they have read all rows', async () => {
  expect(await digestWith(structuredClone(SOUND))).toEqual(SOUND);
});

test.each([
  ['a row less', { rows: 4, hash: 1n }],
  ['other values', { rows: 5, hash: 2n }],
])('a replica with %s fails the job', async (_, digest) => {
  await expect(digestWith({ ...SOUND, digest })).rejects.toMatchObject({
    code: ErrorCode.TDB_FILE_CORRUPTED,
    detail: expect.stringContaining('dnodes 1 and 3 have different digests'),
  });
});
