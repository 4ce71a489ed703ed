import { ErrorCode, TaosError } from '@tdnode/common';
import type { DbMeta, MnodeService } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { emptyIfDropped } from './dropped-vgroups.ts';

const gone = new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);

/**
 * Reads vgroup 2 when the metadata lists these vgroups. Undefined means that the database does not
 * exist.
 */
async function read(
  chunks: readonly number[],
  failure: Error,
  vgIds: readonly number[] | undefined,
): Promise<number[]> {
  async function* answer(): AsyncGenerator<Uint8Array> {
    for (const chunk of chunks) yield Uint8Array.of(chunk);
    throw failure;
  }
  const meta = vgIds && ({ vgroups: vgIds.map((vgId) => ({ vgId })) } as unknown as DbMeta);
  const mnode = { database: async () => meta } as unknown as MnodeService;
  const items: number[] = [];
  for await (const [item] of emptyIfDropped(answer(), 2, { databases: () => ['d'], mnode }))
    items.push(item!);
  return items;
}

test('a vgroup dropped with its last table has no rows, and other errors propagate', async () => {
  expect(await read([], gone, [3])).toEqual([]);
  await expect(read([], gone, [2, 3])).rejects.toBe(gone);
  await expect(read([], gone, undefined)).rejects.toBe(gone);
  await expect(read([1], gone, [3])).rejects.toBe(gone);
  const other = new TaosError(ErrorCode.VND_NOT_SYNCED);
  await expect(read([], other, [3])).rejects.toBe(other);
});
