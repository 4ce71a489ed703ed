/**
 * Changes tables, tags and rights through one thread and reads at once through the others, whose
 * caches are warm. The oracle is a coordinator without a cache, beside the mnode leader.
 */
import { MnodeClient } from '@tdnode/client';
import { ErrorCode } from '@tdnode/common';
import { startCluster, type LocalCluster } from '@tdnode/testcluster';
import { Dice, isFull, sql, until } from '@tdnode/testkit';
import { afterEach, expect, test, vi } from 'vitest';
import { GrantedLeases } from '../src/mnode/granted-leases.ts';
import { MnodeRouter } from '../src/mnode/mnode-router.ts';
import { ReadLease } from '../src/mnode/read-lease.ts';
import { startWorker } from './local-worker.ts';
import { outcomeOf, uncached, type Outcome } from './outcome.ts';

const TABLES = 8;
const START_MS = 1_700_000_000_000;

/** These errors are answers. Any other only means that a fault has hit the statement. */
const ANSWERS = new Set([
  ErrorCode.MND_INVALID_TABLE_NAME,
  ErrorCode.MND_NO_RIGHTS,
  ErrorCode.TSC_INVALID_OPERATION,
]);
const isAnswer = (outcome: Outcome) => typeof outcome !== 'number' || ANSWERS.has(outcome);

/** The statements of each event, for a table `t` and a tag value `g` that is new. */
const EVENTS = {
  create: ({ g }) => [`insert into n${g} using m (g) tags (${g}) (ts, v) values (${START_MS}, 1)`],
  setTag: ({ t, g }) => [`alter table ${t} set tag g = ${g}`],
  updateTag: ({ t, g }) => [`update m set g = ${g} where tbname = '${t}'`],
  changeOwner: ({ t, g }) => [`alter table ${t} set tag owner = ${g % 2}`],
  recreate: ({ t, g }) => [`drop table ${t}`, `create table ${t} using m tags (${g}, 1)`],
  undrop: ({ t }) => [`drop table ${t}`, `undrop table ${t}`],
  rename: ({ t }) => [`alter table ${t} rename to away`, `alter table away rename to ${t}`],
  column: ({ g }) => [`alter table m add column c${g} int`, `alter table m drop column c${g}`],
  view: ({ g }) => [`create or replace view w as select count(*) + ${g} as n from m`],
  rights: () => ['grant read on d.* to u', 'revoke read on d.* from u'],
  grant: () => [
    'revoke read on d.m with owner = 1 from u',
    'grant read on d.m with owner = 1 to u',
  ],
  split: ({ t, g, vgId }) => [
    `split vgroup ${vgId}`,
    `insert into ${t} (ts, v) values (${START_MS + g}, 2)`,
  ],
};

function selectsOf({ t, g }): [user: string, text: string][] {
  return [
    ['root', `select tags tbname from m where g = ${g}`],
    ['root', `select * from ${t}`],
    ['root', 'select * from w'],
    ['u', 'select * from m'],
    ['u', `select v from ${t}`],
  ];
}

async function filledCluster(): Promise<LocalCluster> {
  const settings = { numOfMnodes: 3, sqlDialect: 3 };
  const cluster = await startCluster({ dnodes: 3, settings });
  const rows = (i) => `d.t${i} using d.m tags (${i}, 1) values (${START_MS}, ${i})`;
  for (const text of [
    'create database d keep 36500 vgroups 2 replica 3 quorum 2',
    'create table d.m (ts timestamp, v int) tags (g int, owner int)',
    `insert into ${Array.from({ length: TABLES }, (_, i) => rows(i)).join(' ')}`,
    'create view d.w as select count(*) as n from d.m',
    "create user u pass 'secret123!A'",
    'revoke all on *.* from u',
    'grant read on d.m with owner = 1 to u',
  ])
    await sql(cluster.first, text);
  return cluster;
}

/** Holds some calls of a method back, before and after they run. */
function delay(prototype, method: string, { clock }: LocalCluster, dice: Dice): void {
  const original = prototype[method];
  const pause = async () => dice.oneIn(8) && clock.sleep(dice.pick([5, 30, 120]));
  vi.spyOn(prototype, method).mockImplementation(async function (...args) {
    await pause();
    return original.apply(this, args).finally(pause);
  });
}

async function leaderOf({ dnodes }: LocalCluster): Promise<number> {
  const find = () => dnodes.findIndex(({ core }) => core.dnode.mnode.local?.hasLease);
  await until(() => find() >= 0);
  return find();
}

/** Cuts a dnode off for a moment or until others have taken over, or has the mnode leader resign. */
async function disturb(cluster: LocalCluster, dice: Dice): Promise<void> {
  const victim = dice.pick(cluster.dnodes);
  if (dice.oneIn(3)) return victim.core.dnode.mnode.local?.handOver();
  const others = cluster.dnodes.filter((dnode) => dnode !== victim);
  for (const other of others) cluster.cut(victim, other);
  await cluster.clock.sleep(dice.pick([300, 3000]));
  for (const other of others) cluster.heal(victim, other);
}

/** Returns the first stale read, if any, and otherwise how many reads were compared. */
async function search(seed: number, events: string[], hasFaults: boolean) {
  const dice = new Dice(seed);
  const cluster = await filledCluster();
  const oracles = cluster.dnodes.map(uncached);
  const threads = cluster.dnodes.flatMap((one) => [one.core, startWorker(one)]);
  if (hasFaults) {
    const delays = new Dice(seed);
    delay(MnodeRouter.prototype, 'invalidate', cluster, delays);
    for (const call of ['confirm', 'lookUp']) delay(MnodeClient.prototype, call, cluster, delays);
  }
  let compared = 0;
  for (const [step, event] of events.entries()) {
    const t = `t${dice.below(TABLES)}`;
    const [table] = await cluster.dnodes[await leaderOf(cluster)].core.dnode.mnode.tables('d', [t]);
    const subject = { t, g: 100 + step, vgId: table?.vgId };
    const selects = selectsOf(subject);
    const read = (coordinator) =>
      Promise.all(selects.map(([user, text]) => outcomeOf(coordinator, text, { user })));
    const readAll = () => Promise.all(threads.map(({ coordinator }) => read(coordinator)));
    for (const change of EVENTS[event](subject)) {
      await readAll();
      const fault = hasFaults && dice.oneIn(4) && disturb(cluster, dice);
      // These reads race with the change, and must not leave anything outdated behind.
      const racing = hasFaults && readAll();
      const changed = await outcomeOf(dice.pick(threads).coordinator, change);
      const [found] = await Promise.all([readAll(), fault, racing]);
      if (!hasFaults) expect(changed, change).toBeInstanceOf(Array);
      // It may still take effect, at any later step.
      if (!isAnswer(changed)) await cluster.advance(10_000);
      if (!Array.isArray(changed)) continue;
      const expected = await read(oracles[await leaderOf(cluster)]);
      for (const [at, outcome] of found.flatMap((outcomes) => [...outcomes.entries()])) {
        if (!isAnswer(outcome) || !isAnswer(expected[at])) continue;
        compared++;
        if (JSON.stringify(outcome) === JSON.stringify(expected[at])) continue;
        return { stale: { change, select: selects[at], outcome, expected: expected[at] } };
      }
    }
  }
  return { compared };
}

afterEach(() => void vi.restoreAllMocks());

test('every kind of change is seen at once by every thread', async () => {
  expect(await search(1, Object.keys(EVENTS), false)).toEqual({ compared: 19 * 6 * 5 });
});

test.each(isFull ? [1, 2, 3, 4, 5, 6, 7, 8] : [1])(
  'seed %i: no read is stale under delays, cut links and failovers',
  async (seed) => {
    const dice = new Dice(seed);
    const events = Array.from({ length: isFull ? 30 : 10 }, () => dice.pick(Object.keys(EVENTS)));
    const { stale, compared } = await search(seed, events, true);
    expect(stale).toBeUndefined();
    expect(compared).toBeGreaterThan(100);
  },
);

test.each([
  ['tagValues', 'setTag'],
  ['lookups', 'view'],
])('it notices if changes of kind %s are lost', async (kind, event) => {
  const onChange = Reflect.get(ReadLease.prototype, 'onChange');
  vi.spyOn(ReadLease.prototype, 'onChange').mockImplementation(function (listener) {
    onChange.call(this, (change) => change.kind === kind || listener(change));
  });
  expect(await search(1, Array(20).fill(event), false)).toHaveProperty('stale');
});

test('it notices if leases are not recalled', async () => {
  vi.spyOn(GrantedLeases.prototype, 'recall').mockReturnValue();
  expect(await search(1, Array(50).fill('view'), false)).toHaveProperty('stale');
});

test('repeated selects fetch no metadata, also with a view, a rollup and a grant', async () => {
  const cluster = await filledCluster();
  await sql(cluster.first, 'create tsma hourly on d.m function(sum(v)) interval(1h)');
  const { coordinator, calls } = startWorker(cluster.dnodes[2]!);
  const selects = selectsOf({ t: 't1', g: 1 });
  selects.push(['root', 'select sum(v) from m interval(1h)']);
  // The first round fills the cache, and the rollup's progress may outdate another.
  await until(async () => {
    calls.length = 0;
    for (const [user, text] of selects)
      expect(await outcomeOf(coordinator, text, { user })).toBeInstanceOf(Array);
    expect(calls.filter((name) => !/^relay|^mnode\.(confirm|changes)/.test(name))).toEqual([]);
  });
});

test("an insert caches its table's neighbours, for inserts and selects", async () => {
  const { coordinator, calls } = startWorker((await filledCluster()).first);
  const insert = (t) => outcomeOf(coordinator, `insert into ${t} values (${START_MS}, 9)`);
  await outcomeOf(coordinator, 'select * from m');
  await insert('t0');
  calls.length = 0;
  await insert('t1');
  expect(await outcomeOf(coordinator, 'select v from t7')).toEqual(['7']);
  expect(calls.filter((name) => /tables|lookUp/.test(name))).toEqual([]);
});
