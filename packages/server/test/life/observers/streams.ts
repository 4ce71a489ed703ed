/** Continuous queries, with each kind of window, partition, trigger and function. */
import { expect } from 'vitest';
import { HOUR, lineOf } from '../reference.ts';
import {
  events,
  increase,
  intervals,
  runs,
  sum,
  sumOfSquares,
  twa,
  type Window,
} from '../windows.ts';
import type { Observer } from './observer.ts';
import { StreamCheck, type StreamMeaning } from './stream-check.ts';
import type { World } from '../world.ts';

/** Joins adjacent rows. No session closes near the time of day at which a history plays. */
const GAP = 4.5 * HOUR;

interface StreamKind extends StreamMeaning {
  readonly call: string;
  readonly window: string;
  /** The select has its key under this name. */
  readonly keyAlias?: string;
}

function stream(kind: StreamKind): Observer {
  const { by, call, window, keyAlias, isClosed } = kind;
  const trigger = isClosed === undefined ? 'at_once' : 'window_close';
  const items = keyAlias === undefined ? `${call} as x` : `${by} as ${keyAlias}, ${call} as x`;
  const source = by === 'nothing' ? 'm' : `m partition by ${by}`;
  return {
    lags: true,
    async open(world, name) {
      await world.run(
        `create stream ${name} trigger ${trigger} fill_history 1 into r.${name} as select _wstart, ${items} from ${source} ${window}`,
      );
      const keys = { tbname: `substr(tbname, ${name.length + 2})`, site: 'site', nothing: "'all'" };
      const results = `select ${keyAlias ?? keys[by]}, _c0, x from r.${name}`;
      const current = by === 'tbname' ? `${results} where tbname not like '%_old%'` : results;
      const check = new StreamCheck(world.reference, kind);
      return async () => {
        const tally = check.compare(await world.read(current));
        if (by === 'tbname') await expectTags(world, name);
        await expectTold(world, name, check);
        return tally;
      };
    },
  };
}

/** Results have the tags of their own table, also once they are set aside for another of its name. */
async function expectTags(world: World, name: string): Promise<void> {
  const { reference } = world;
  for (const [child, site] of await world.read(`select tags tbname, site from r.${name}`)) {
    const [, source, aside] = String(child).split('_');
    const last = reference.lastNamed(source!)!;
    const earlier = reference.tables.filter(
      (table) => table.name === source && !lineOf(last).includes(table),
    );
    const owners = aside === undefined ? [last] : earlier;
    expect(
      owners.map((table) => table.site),
      String(child),
    ).toContain(site);
  }
}

/** The status tells of each rule that keeps a result from following the rows. */
async function expectTold(world: World, name: string, check: StreamCheck): Promise<void> {
  const { hasFailedWindow, hasMovedRows } = check;
  const hasSkipped = world.reference.written.some((row) => check.hasSkipped(row));
  if (!hasFailedWindow && !hasMovedRows && !hasSkipped) return;
  const streams = await world.read('show cluster streams');
  const [, , , , , , error] =
    streams.find(([, table]) => table === `r.${name.toLowerCase()}`) ?? [];
  // Follows the rule `statusShowsLastError`: a later error replaces a notice, which the log keeps.
  const logs = world.cluster.dnodes.flatMap(({ log }) => log.lines);
  const logged = logs.filter((line) => line.includes(`into r.${name.toLowerCase()}: `));
  const told = world.wasDisturbed ? [error, ...logged].join('\n') : String(error);
  expect(told, 'the status').toMatch(/cannot compute|former value|are skipped/u);
}

const SUM = { call: 'sum(v)', value: sum };
const SQUARES = { call: 'sum(v * v)', value: sumOfSquares };
const TWA = { call: 'twa(v)', value: twa, readsNeighbours: true };
const INCREASE = { call: 'increase(v)', value: increase, readsNeighbours: true };

const DAYS = { window: 'interval(1d)', cut: intervals(1), days: 1 };
const SLIDING = { window: 'interval(2d) sliding(1d)', cut: intervals(2), days: 2 };
const SESSIONS = { window: `session(ts, ${GAP}a)`, cut: runs((a, b) => b.ts - a.ts <= GAP) };
const STATES = { window: 'state_window(v >= 50)', cut: runs((a, b) => a.v >= 50 === b.v >= 50) };
const EVENTS = {
  window: 'event_window start with v >= 60 end with v < 40',
  cut: events(
    ({ v }) => v >= 60,
    ({ v }) => v < 40,
  ),
};

const isClosed = ({ to }: Window, now: number): boolean => to < now;

/** These have a result table for each table of the source. */
export const STREAMS_BY_TABLE = {
  sums: stream({ by: 'tbname', ...DAYS, ...SUM, isClosed }),
  aliases: stream({ by: 'tbname', ...DAYS, ...SUM, keyAlias: 'device' }),
  squares: stream({ by: 'tbname', ...DAYS, ...SQUARES, isClosed }),
  averages: stream({ by: 'tbname', ...DAYS, ...TWA, isClosed }),
  increases: stream({ by: 'tbname', ...DAYS, ...INCREASE, isClosed }),
  sessions: stream({
    by: 'tbname',
    ...SESSIONS,
    ...SUM,
    // A later row closes it too, which may be one from the future.
    isClosed: ({ to }, now, all) => to + GAP < now || to < all.at(-1)!.ts,
  }),
  states: stream({
    by: 'tbname',
    ...STATES,
    ...SUM,
    isClosed: ({ to }, _now, all) => to < all.at(-1)!.ts,
  }),
  sessionSquares: stream({ by: 'tbname', ...SESSIONS, ...SQUARES }),
  stateIncreases: stream({ by: 'tbname', ...STATES, ...INCREASE }),
  episodes: stream({ by: 'tbname', ...EVENTS, ...SUM }),
};

export const STREAMS = {
  ...STREAMS_BY_TABLE,
  slidingTotals: stream({ by: 'nothing', ...SLIDING, ...SUM, isClosed }),
  siteDays: stream({ by: 'site', ...DAYS, ...SUM }),
  siteSquares: stream({ by: 'site', ...DAYS, ...SQUARES, isClosed }),
  siteSessions: stream({ by: 'site', ...SESSIONS, ...SUM }),
};
