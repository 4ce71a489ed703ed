import { SqlType } from '@tdnode/common';
import { tagValueHash, valueHashOf } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TagPages } from './tag-pages.ts';

const HASH = tagValueHash(5, 1, valueHashOf(7));
const DATABASE = { name: 'd', vgroups: [{ vgId: 2 }, { vgId: 3 }, { vgId: 4 }] };

/** Vgroups 2 and 3 have no values, and those of 4 are unknown. */
function pagesOf({ lastSplit = 0, limitBytes = Infinity } = {}) {
  const fetched = [];
  const vgroups = [2, 3].map((vgId) => ({ vgId, lastSplit, hashes: new Uint32Array(0) }));
  const tagPage = async (request) => {
    fetched.push(request);
    return { from: 0, to: 0xffffffff, vgroups };
  };
  return { pages: new TagPages({ tagPage }, limitBytes), fetched };
}

async function vgroupsWithSeven(pages: TagPages): Promise<number[]> {
  const isSeven = { kind: 'range', low: 7, high: 7, negated: false };
  const filter = { kind: 'test', operand: { source: 'tag', colId: 1 }, test: isSeven };
  const table = { db: 'd', uid: 5, schema: { tags: [{ colId: 1, type: SqlType.INT }] } };
  const targets = DATABASE.vgroups.map(({ vgId }) => ({ vgId, fragment: { filter } }));
  const plan = { root: { kind: 'gather', table, targets } };
  const { root } = await pages.choose(plan, [DATABASE], 'conditions');
  return root.targets.map(({ vgId }) => vgId);
}

test('a value that overtakes a shared page is kept', async () => {
  const { pages, fetched } = pagesOf();
  const earlier = vgroupsWithSeven(pages);
  pages.add('d', 3, [HASH]);
  expect(await vgroupsWithSeven(pages)).toEqual([3, 4]);
  await earlier;
  expect(fetched).toHaveLength(1);
});

test('a page from after a split rules nothing out for an earlier plan', async () => {
  expect(await vgroupsWithSeven(pagesOf({ lastSplit: 9 }).pages)).toEqual([2, 3, 4]);
});

test('a page above the limit serves its select, and is not kept', async () => {
  const { pages, fetched } = pagesOf({ limitBytes: 1 });
  expect(await vgroupsWithSeven(pages)).toEqual([4]);
  expect(await vgroupsWithSeven(pages)).toEqual([4]);
  expect(fetched).toHaveLength(2);
});
