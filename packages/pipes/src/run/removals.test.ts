import { UNDROPPED } from '@tdnode/contracts';
import { inGroups } from '@tdnode/coordinator';
import { expect, test } from 'vitest';
import { copyRemoval } from './removals.ts';

const TABLES = Array.from({ length: 600 }, (_, i) => `t${i}`);
const removal = {
  id: 7,
  version: 70,
  part: { kind: 'rows', from: 0, to: 10 },
  schemaName: 'm',
  schema: { columns: [], tags: [{ name: 'g' }] },
  tables: TABLES,
};

/** A run whose target fails its request number `failing`. */
function runWith(progress: object, failing = 0) {
  const seen = { removed: [] as string[], confirmed: [] as number[], saved: progress };
  let requests = 0;
  const remove = async ({ tables }: { tables: string[] }) => {
    if (++requests === failing) throw new Error('the connection broke');
    seen.removed.push(...tables);
    return [];
  };
  const dropRemovals = async ({ ids }: { ids: number[] }) => void seen.confirmed.push(...ids);
  const state = {
    pipe: {
      status: { id: 'centre' },
      scope: { includes: () => true },
      target: { remove },
      environment: { mnode: { feed: { dropRemovals } } },
    },
    progress: { ...progress },
    save: async () => void (seen.saved = structuredClone(state.progress)),
  };
  const copy = () => copyRemoval(state, { compare: async () => {} }, removal);
  return { seen, copy };
}

test.each([...inGroups(TABLES)].map((_, i) => i + 1))(
  'a delete that fails at its request %i goes on with the next table',
  async (failing) => {
    const first = runWith({ lastRemoval: 0 }, failing);
    await expect(first.copy()).rejects.toThrow('the connection broke');
    expect(first.seen.confirmed).toEqual([]);
    const second = runWith(first.seen.saved);
    await second.copy();
    expect([...first.seen.removed, ...second.seen.removed]).toEqual(TABLES);
    expect(second.seen).toMatchObject({
      confirmed: [removal.id],
      saved: { lastRemoval: removal.version, removing: undefined },
    });
  },
);

test('the progress of another removal skips no table', async () => {
  const { seen, copy } = runWith({ lastRemoval: 0, removing: { id: 6, after: 't255' } });
  await copy();
  expect(seen.removed).toEqual(TABLES);
});

/** The steps of a removal of the tables `a` and `b`. */
async function stepsOf(changed: object, pipe = {}, conflicts: object[] = []): Promise<string[]> {
  const steps: string[] = [];
  const remove = async ({ tables }) => {
    steps.push(`remove ${tables}`);
    return conflicts;
  };
  const state = {
    pipe: {
      status: { id: 'centre' },
      scope: { includes: () => true },
      target: { remove },
      environment: { mnode: { feed: { dropRemovals: async () => void steps.push('confirm') } } },
      ...pipe,
    },
    progress: { lastRemoval: 0 },
    run: { noteError: () => void steps.push('error') },
    demandCheck: () => void steps.push('check'),
    save: async () => void steps.push('save'),
  };
  const compare = async (tables) => void steps.push(`compare ${tables.map(({ name }) => name)}`);
  await copyRemoval(state, { compare }, { ...removal, tables: ['a', 'b'], ...changed });
  return steps;
}

test.each([
  ['of two tables', {}, {}, 'a,b'],
  ['with an undropped table', { uids: { schema: 1, tables: [UNDROPPED, 3] } }, {}, 'b'],
  ['of an undropped supertable', { uids: { schema: UNDROPPED, tables: [2, 3] } }, {}, ''],
  ['that came from the target', { copiedFrom: 'centre' }, {}, ''],
  ['that came from a third site', { copiedFrom: 'south' }, {}, 'a,b'],
  ['with a table of the target', {}, { scope: { includes: (_, name) => name !== 'b' } }, 'a'],
])('a removal %s', async (_, changed, pipe, tables) => {
  const sent = tables === '' ? [] : [`remove ${tables}`, `compare ${tables}`];
  expect(await stepsOf(changed, pipe)).toEqual([...sent, 'save', 'confirm']);
});

test('a removal that the target refuses is reported and leads to a check', async () => {
  const steps = await stepsOf({}, {}, [{ name: 'a', reason: 'it is shared' }]);
  expect(steps).toEqual(['remove a,b', 'error', 'check', 'compare a,b', 'save', 'confirm']);
});
