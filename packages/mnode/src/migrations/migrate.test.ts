import { defaultDbOptions } from '@tdnode/common';
import { BUILD_LEVEL, NO_STREAM_OWNER, OLDEST_LEVEL, type SdbRecord } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { applyRecord } from '../sdb/apply.ts';
import { emptyState } from '../sdb/state.ts';
import { migrate } from './migrate.ts';

const STORED = { user: 'ann', sessionDb: 'd', timezone: 'UTC', dialect: 3, created: 0 };
const POINT = `Plant1.${'Line4.'.repeat(10)}Temperature`;
const PIVOT = `select * from m pivot (last(v) for point in ('${POINT}') group by device)`;

/** A leader with the user `ann`, the database `d`, and what the records add. */
function leaderWith(level: number, records: readonly object[]) {
  const state = emptyState();
  const batches: (readonly SdbRecord[])[] = [];
  const login = { salt: new Uint8Array(0), hash: new Uint8Array(0), created: 0 };
  for (const record of [
    { kind: 'setFeatureLevel', level },
    { kind: 'cluster', id: 'c1', created: 0 },
    { kind: 'putUser', user: { name: 'ann', privilege: 'writable', ...login } },
    { kind: 'putDb', name: 'd', created: 0, options: defaultDbOptions },
    ...records,
  ])
    applyRecord(state, record as SdbRecord);
  const propose = async (batch: readonly SdbRecord[]) => {
    if (batch.length > 0) batches.push(batch);
    for (const record of batch) applyRecord(state, record);
  };
  const leader = { sdb: { state, propose }, settings: { missingRecords: () => [] } };
  return { leader, state, db: state.dbs.get('d')!, batches };
}

const viewRecord = (name: string, select: string) => ({
  kind: 'putView',
  db: 'd',
  view: { ...STORED, name, sql: `create view d.${name} as ${select}` },
});

test.each([
  [35, 'root'],
  [36, 'dropped'],
])(
  'from level %i, the continuous query of a dropped user gets the owner %s',
  async (level, owner) => {
    const { leader, db } = leaderWith(level, []);
    for (const [uid, user] of ['ann', 'dropped', NO_STREAM_OWNER].entries()) {
      db.streams.set(uid, { ...STORED, uid, user, db: '', sql: 'select 1' } as never);
      db.schemaByUid.set(uid, { name: `r${uid}` } as never);
    }
    await migrate(leader, OLDEST_LEVEL);
    expect([...db.streams.values()].map(({ user }) => user)).toEqual([
      'ann',
      owner,
      NO_STREAM_OWNER,
    ]);
  },
);

test.each([38, OLDEST_LEVEL, BUILD_LEVEL])(
  'at level %i, all old forms are migrated in one batch, and only once',
  async (level) => {
    const transfer = { ...STORED, kind: 'source', name: 's', uid: 7, sql: '', isPaused: false };
    const grant = { db: 'd', table: 'm', created: 0, tagIds: [1], condition: "SITE='north'" };
    const { leader, state, db, batches } = leaderWith(level, [
      { kind: 'putTransfer', db: 'd', transfer },
      { kind: 'setTableGrants', user: 'ann', grants: [grant] },
      viewRecord('wide', PIVOT),
      viewRecord('one', `select \`${POINT.slice(0, 64)}\` as t from wide`),
    ]);
    await migrate(leader, OLDEST_LEVEL);
    await migrate(leader, OLDEST_LEVEL);
    expect(batches).toHaveLength(1);
    expect(state.featureLevel).toBe(Math.max(level, OLDEST_LEVEL));
    expect(db.transfers.get(7)!.source).toMatchObject({
      clientId: expect.stringMatching(/^tdnode\w{17}$/u),
      hasOldMapping: true,
    });
    expect(state.users.get('ann')!.tableGrants).toEqual([
      { ...grant, condition: "site = 'north'" },
    ]);
    expect(db.views.get('one')!.sql).toMatch(/select `Plant1\..*\.\.\..*Temperature` as t from/u);
  },
);

test('a text that no longer parses stays, and stops nothing', async () => {
  const broken = viewRecord('broken', 'pivot (');
  const { leader, state, db } = leaderWith(39, [broken, viewRecord('wide', PIVOT)]);
  await migrate(leader, OLDEST_LEVEL);
  expect([state.featureLevel, db.views.get('broken')]).toEqual([OLDEST_LEVEL, broken.view]);
});
