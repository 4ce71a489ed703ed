/** The observers that read the source's own database. */
import { expect } from 'vitest';
import { expectContents, expectRows } from '../contents.ts';
import { SITES } from '../events/event.ts';
import { sizeOf } from '../events/sizes.ts';
import { LOAD_DB } from '../load.ts';
import { ROW_STEP, rowsOf } from '../reference.ts';
import { intervals, sum } from '../windows.ts';
import { PASSWORD } from '../requests.ts';
import type { Observer } from './observer.ts';

export const DAILY_ROLLUP = 'create tsma daily on m function(sum(v)) interval(1d) keep 3650';

export const QUERIES = {
  select: {
    lags: false,
    open: (world) => () => expectContents(world, 'm', world.reference.visible),
  },
  /** A condition on a tag asks only the vgroups that the mnode lists for its value. */
  byTag: {
    lags: false,
    open: (world) => async () => {
      for (const site of SITES) {
        const rows = world.reference.visible.filter(({ table }) => table.site === site);
        await expectContents(world, `m where site = '${site}'`, rows);
      }
    },
  },
  latest: {
    lags: false,
    open: (world) => async () => {
      const latest = new Map(world.reference.visible.map((row) => [row.table.name, row]));
      const wanted = Array.from(latest, ([name, { ts, v }]) => [name, ts, v]);
      const found = await world.read('select tbname, last_row(ts), last(v) from m group by tbname');
      expectRows(
        found.filter(([, ts]) => ts !== null && Number(ts) >= world.reference.cut),
        wanted,
      );
    },
  },
  restrictedUser: {
    lags: false,
    async open(world) {
      await world.run(`create user north pass '${PASSWORD}'`);
      await world.run("grant read on d.m with site = 'north' to north");
      return () => {
        const rows = world.reference.visible.filter(({ table }) => table.site === 'north');
        return expectContents(world, 'm', rows, `north:${PASSWORD}`);
      };
    },
  },
  /** Follows the rule `rollupsOutlastExpiry`. Only the removal of final windows may lag. */
  rollup: {
    lags: false,
    async open(world) {
      const { reference } = world;
      await world.run(DAILY_ROLLUP);
      const check = async (): Promise<void> => {
        const wanted = reference.live.flatMap((table) =>
          intervals(1)(rowsOf([table])).map((window) => [table.name, window.from, sum(window)]),
        );
        const select = 'select tbname, _wstart, sum(v) from m partition by tbname interval(1d)';
        expectRows(await world.read(select), wanted);
      };
      return () => (reference.hasExpired ? world.settle(check) : check());
    },
  },
  load: { lags: false, open: (world) => () => world.load.check() },
  /** No cut has come that the reference does not know of. */
  sizeLimit: {
    lags: false,
    open: (world) => async () => {
      const { kept_from: keptFrom } = await sizeOf(world, 'd');
      // The cluster's clock runs on during a day, and the reference's does not.
      const { expiredBefore, cut } = world.reference;
      expect(keptFrom).toBeLessThanOrEqual(Math.max(expiredBefore + ROW_STEP, cut));
    },
  },
  /** No bytes are negative, no work keeps a reservation, and only listed changes keep earlier rows. */
  diskAccounts: {
    lags: true,
    open: (world) => async () => {
      const hasChanges = (await world.list('show dropped')).some(
        (one) => one['db_name'] !== LOAD_DB,
      );
      const unused = hasChanges ? ['in_progress'] : ['in_progress', 'undo'];
      for (const { purpose, bytes } of await world.list('show cluster space')) {
        const name = String(purpose);
        if (unused.includes(name)) expect(bytes, name).toBe(0);
        else expect(bytes, name).toBeGreaterThanOrEqual(0);
      }
    },
  },
} satisfies Record<string, Observer>;
