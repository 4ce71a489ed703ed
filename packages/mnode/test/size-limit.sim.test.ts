/** The database option `max_size`, under a sender that never stops. */
import { seededRandom } from '@tdnode/common';
import { startCluster, waitForLog } from '@tdnode/testcluster';
import { expectEqualReplicas, isFull, objectsOf, sql } from '@tdnode/testkit';
import { expect, test, vi } from 'vitest';

const KIB = 1024;
const MIB = 1024 * KIB;
const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const TABLES = 4;
const PAD_BYTES = 2048;
/** Without compression, a round stores about 128 KiB. */
const ROWS_PER_ROUND = 16;
const ROWS_PER_HOUR = 12;
const ROW_MS = HOUR / ROWS_PER_HOUR;

/** Writes the history from 200 days ago on, in order, and lets a second pass after each round. */
async function open(options, { dnodes = 1, diskBytes = Infinity, settings = {} } = {}) {
  const all = { maxSQLLength: MIB, minimalDataDirGB: 0.001, sqlDialect: 3, ...settings };
  const cluster = await startCluster({ dnodes, settings: all });
  const { first } = cluster;
  first.fs.capacity = diskBytes;
  const run = (text) => sql(first, text);
  await run(`create database d comp 0 ${options}`);
  await run(`create stable d.s (ts timestamp, v int, pad binary(${PAD_BYTES})) tags (g int)`);
  const start = Math.floor(first.clock.now() / HOUR) * HOUR - 200 * 24 * HOUR;
  const random = seededRandom(1);
  const site = {
    cluster,
    run,
    start,
    rows: 0,
    async write(rounds, extra = '') {
      for (let round = 0; round < rounds; round++) {
        const parts = Array.from({ length: TABLES }, (_, table) => {
          const values = Array.from({ length: ROWS_PER_ROUND }, (__, i) => {
            const pad = String(random.next()).padEnd(PAD_BYTES, 'x');
            return `(${start + (site.rows + i) * ROW_MS}, 1, '${pad}')`;
          });
          return `d.t${table} using d.s tags (${table}) values ${values.join('')}`;
        });
        await run(`insert into ${parts.join(' ')} ${extra}`);
        site.rows += ROWS_PER_ROUND;
        await cluster.advance(1000);
      }
    },
    async size() {
      const row = (await objectsOf(first, 'show sizes')).find(({ database }) => database === 'd');
      return { ...row, keptFrom: Date.parse(row.kept_from) };
    },
    /** Each table has all its rows from `kept_from` on, and none before. */
    async expectCut() {
      const { keptFrom } = await site.size();
      const rows = site.rows - Math.max(0, Math.ceil((keptFrom - start) / ROW_MS));
      // No rollup can answer `count(pad)`.
      const counts = await run('select count(pad) from d.s where g >= 0 partition by tbname');
      expect(counts).toEqual(Array.from({ length: TABLES }, () => [rows]));
      return rows;
    },
    untilWithinLimit: () =>
      cluster.advanceUntil(1000, async () => {
        expect(await site.size()).toMatchObject({ note: '' });
        await site.expectCut();
      }),
  };
  return site;
}

test('a small disk takes several times its size, with a rollup, a topic and restarts', async () => {
  const site = await open('max_size 12MB', { diskBytes: 24 * MIB });
  const { cluster, run } = site;
  await run('create tsma hourly on d.s function(sum(v)) interval(1h)');
  await run('create topic rows as select * from d.s');
  const sizes = [];
  const afterRestarts = [];
  for (let step = 1; step <= (isFull ? 200 : 24); step++) {
    await site.write(10);
    const list = step % 11 === 1 ? afterRestarts : sizes;
    if (step > 10) list.push((await site.size()).bytes / (12 * MIB));
    if (step % 11 !== 0) continue;
    await cluster.first.kill();
    await cluster.first.start();
    await cluster.untilReady(cluster.first);
  }
  expect(Math.min(...sizes, ...afterRestarts)).toBeGreaterThan(0.85);
  expect(Math.max(...sizes)).toBeLessThan(1.1);
  // A restarted rollup holds its rows until it stores its progress. Those 10 s add a tenth.
  expect(Math.max(...afterRestarts)).toBeLessThan(1.2);
  await site.untilWithinLimit();
  expect(await site.expectCut()).toBeLessThan(site.rows / 2);
  expect(24 * MIB - cluster.first.fs.freeBytes()).toBeLessThan(15 * MIB);
  const sums = await run('select sum(v) from d.s interval(1h)');
  expect(sums.slice(0, -1)).toEqual(
    Array.from({ length: Math.ceil(site.rows / ROWS_PER_HOUR) - 1 }, () => [
      ROWS_PER_HOUR * TABLES,
    ]),
  );
  const recent = await cluster.first.sql('select count(pad) from d.s');
  expect(recent.warning).toContain('have expired');
});

test.each(isFull ? ['days 1', 'days 100'] : ['days 1'])(
  'all replicas lose the same rows with %s',
  async (options) => {
    const site = await open(`replica 3 max_size 1MB vgroups 2 ${options}`, { dnodes: 3 });
    await site.write(10);
    await site.cluster.dnodes[2].kill();
    await site.cluster.advance(10_000);
    await site.write(isFull ? 200 : 20);
    await site.cluster.dnodes[2].start();
    // A size counts only the usual amount of WAL, so the last rows may count only once they are flushed.
    await site.run('flush database d');
    await site.cluster.advance(3000);
    await site.untilWithinLimit();
    expect(await site.expectCut()).toBeLessThan(site.rows / 3);
    await site.cluster.advanceUntil(1000, () => expectEqualReplicas(site.cluster.first, 'd'));
  },
);

test('a limit below the size warns also if no row is flushed yet', async () => {
  const site = await open('');
  await site.write(4);
  await site.cluster.advance(2000);
  const { warning } = await site.cluster.first.sql('alter database d max_size 8KB');
  expect(warning).toContain('so max_size 8KB removes its oldest rows in 300 s');
});

test('a limit below the size warns, and can be taken back for five minutes', async () => {
  const site = await open('');
  const { cluster, run } = site;
  await site.write(32);
  await run('flush database d');
  await cluster.advance(2000);
  expect(await cluster.first.sql('alter database d max_size 5MB')).not.toHaveProperty('warning');
  const { warning } = await cluster.first.sql('alter database d max_size 2KB');
  expect(warning).toMatch(/takes 4.* MB, so max_size 2KB removes its oldest rows in 300 s/u);
  await cluster.first.kill();
  await cluster.first.start();
  await cluster.advance(200_000);
  expect((await site.size()).note).toContain('trim database d');
  await run(warning.split('run: ')[1]);
  await cluster.advance(200_000);
  expect(await site.size()).toMatchObject({ max_size: 5 * MIB, note: '' });
  expect(await site.expectCut()).toBe(site.rows);

  await run('alter database d max_size 3MB');
  await cluster.advance(300_000);
  await site.untilWithinLimit();
  expect((await site.expectCut()) / site.rows).toBeCloseTo(0.7, 1);
  await run('alter database d max_size 2MB');
  await run('trim database d');
  await cluster.advance(10_000);
  expect((await site.expectCut()) / site.rows).toBeCloseTo(0.46, 1);
});

test('a database that is undropped after its grace period would have ended gets another', async () => {
  const site = await open('');
  const { cluster, run } = site;
  await site.write(8);
  await run('alter database d max_size 512KB');
  await run('drop database d');
  await cluster.advance(310_000);
  await run('undrop database d');
  await cluster.advance(30_000);
  expect(await site.expectCut()).toBe(site.rows);
});

test('a limit that is set right after a load waits too', async () => {
  const { cluster, run, start, write } = await open('');
  await write(1);
  const pad = 'x'.repeat(PAD_BYTES);
  const values = Array.from({ length: 400 }, (_, i) => `(${start - 1 - i}, 1, '${pad}')`);
  await run(`insert into d.t0 values ${values.join('')}`);
  const { warning } = await cluster.first.sql('alter database d max_size 600KB');
  expect(warning).toContain('removes its oldest rows in 300 s');
  await cluster.advance(60_000);
  expect(await run(`select count(pad) from d.t0 where ts < ${start}`)).toEqual([[400]]);
});

test("a limit that would only shorten a topic's changes warns too", async () => {
  const site = await open('');
  await site.run('create topic rows as select * from d.s');
  await site.write(8);
  const { warning } = await site.cluster.first.sql('alter database d max_size 5MB');
  expect(warning).toContain('so it removes their oldest changes in 300 s');
});

test.each([1, 2])('a rollup gets all old rows that are loaded into %i vgroups', async (vgroups) => {
  const site = await open(`max_size 1MB vgroups ${vgroups}`);
  const { cluster, run } = site;
  await run('create tsma hourly on d.s function(sum(v)) interval(1h)');
  await site.write(16);
  const [tables, rows, rowsPerRequest] = [6, 4 * ROWS_PER_HOUR, 8];
  const pad = 'x'.repeat(PAD_BYTES);
  // As an import does, it sends table after table, in requests that divide the windows.
  for (let table = 0; table < tables; table++) {
    for (let at = 0; at < rows; at += rowsPerRequest) {
      const times = Array.from(
        { length: rowsPerRequest },
        (_, i) => site.start + (at + i) * ROW_MS,
      );
      const values = times.map((time) => `(${time}, 1, '${pad}')`).join('');
      await run(`insert into d.old${table} using d.s tags (-1) values ${values}`);
      await cluster.advance(1500);
    }
  }
  await cluster.advanceUntil(5000, async () => {
    expect((await run('select pad from d.s where g = -1')).length).toBeLessThan(2 * rows);
    expect(await run('select sum(v) from d.s where g = -1')).toEqual([[tables * rows]]);
  });
});

test('a rollup gets old rows that a gap in the feed has hidden from it', async () => {
  const site = await open('max_size 1MB vgroups 1');
  const { cluster, run, start } = site;
  await run('create tsma hourly on d.s function(sum(v)) interval(1h)');
  await site.write(16);
  await site.untilWithinLimit();
  await cluster.advance(60_000);
  const pad = 'x'.repeat(PAD_BYTES);
  const values = Array.from({ length: 8 }, (_, i) => `(${start - DAY + i}, 1, '${pad}')`);
  const { vnodes } = cluster.first.core.coordinatorOptions;
  const read = vnodes.feed.bind(vnodes);
  // The feed lacks a position beyond its end, so the rollup skips to that end, as after any gap.
  const feed = vi
    .spyOn(vnodes, 'feed')
    .mockImplementation((request) =>
      read(request.history === undefined ? request : { ...request, from: request.from + 1000 }),
    );
  await run(`insert into d.old using d.s tags (-1) values ${values.join('')}`);
  await waitForLog(cluster.first, 'so all its windows are computed again');
  feed.mockRestore();
  await cluster.advanceUntil(5000, async () => {
    await site.write(1);
    expect(await run('select count(pad) from d.old')).toEqual([[0]]);
  });
  expect(await run('select sum(v) from d.old')).toEqual([[8]]);
});

test('an undo leaves a stream the steps from rows that a cut has taken', async () => {
  const site = await open('max_size 1MB vgroups 1');
  const { cluster, run, start } = site;
  await run('create database r');
  await run(
    'create stream steps trigger at_once fill_history 1 into r.steps as select _wstart, increase(v) as x from d.s where g < 0 partition by tbname state_window(v > 10)',
  );
  await run(
    `insert into d.rare using d.s tags (-1) values (${start}, 5, '') (${start + 30 * DAY}, 12, '')`,
  );
  const steps = async () => (await run('select x from r.steps')).flat();
  await cluster.advanceUntil(5000, async () => expect(await steps()).toEqual([0, 7]));
  await site.write(16);
  await cluster.advanceUntil(5000, async () => {
    expect(await run('select v from d.rare')).toEqual([[12]]);
  });
  await run('drop tables from d.s where g < 0');
  await run('undo last');
  await cluster.advance(60_000);
  expect(await steps()).toEqual([0, 7]);
});

test('under a limit, a stream follows a delete that has reached a dropped table', async () => {
  const { cluster, run, start } = await open('max_size 100MB');
  await run('create database r');
  await run(
    'create stream sums trigger at_once fill_history 1 into r.sums as select _wstart, sum(v) as x from d.s partition by tbname interval(1h)',
  );
  const rows = [0, 1, 2].map((hour) => `(${start + hour * HOUR}, ${hour + 1}, '')`);
  await run(
    `insert into d.a using d.s tags (1) values ${rows.join('')} d.b using d.s tags (2) values (now, 9, '')`,
  );
  const sums = async () => (await run('select x from r.sums where x < 9')).flat();
  await cluster.advanceUntil(5000, async () => expect(await sums()).toEqual([1, 2, 3]));
  await cluster.advance(30_000);
  await run('drop table d.a');
  await run(`delete from d.s where ts = ${start + HOUR}`);
  await cluster.advance(30_000);
  await run('undrop table d.a');
  await cluster.advanceUntil(5000, async () => expect(await sums()).toEqual([1, 3]));
});

test('the rows of a dropped table reach the rollup after its return, before a cut takes them', async () => {
  const site = await open('max_size 1MB vgroups 1');
  const { cluster, run, start } = site;
  await run('create tsma hourly on d.s function(sum(v)) interval(1h)');
  await site.write(1);
  await run(
    `insert into d.late using d.s tags (-1) values (${start}, 5, '') (${start + HOUR}, 7, '')`,
  );
  await run('drop tables from d.s where g = -1');
  await site.write(16);
  await site.untilWithinLimit();
  expect((await site.size()).keptFrom).toBeGreaterThan(start + 2 * HOUR);
  await run('undo last');
  await site.write(8);
  await cluster.advanceUntil(5000, async () => {
    await site.write(1);
    expect(await run('select count(pad) from d.late')).toEqual([[0]]);
  });
  expect(await run('select sum(v) from d.late interval(1h)')).toEqual([[5], [7]]);
});

test('what is only kept for an undo or an undrop costs no rows', async () => {
  const site = await open('max_size 5MB');
  await site.write(32);
  await site.run('create table d.copy (ts timestamp, v int, pad binary(2048))');
  await site.run('insert into d.copy select ts, v, pad from d.t0 limit 100');
  await site.run('drop table d.copy');
  for (const value of [2, 3, 4]) {
    await site.run(`update d.s set v = ${value} where g < 3`);
    await site.cluster.advance(10_000);
  }
  expect(await site.expectCut()).toBe(site.rows);
});

test('a split near the limit costs no rows, and both halves are cut alike', async () => {
  const site = await open('max_size 2MB vgroups 1');
  await site.write(14);
  await site.run('split vgroup 2');
  await site.cluster.advance(30_000);
  expect(await site.run('show d.vgroups')).toHaveLength(2);
  expect(await site.expectCut()).toBe(site.rows);
  await site.write(14);
  // The last rows count in full only once they are flushed and reported.
  await site.run('flush database d');
  await site.cluster.advance(10_000);
  const share = ((await site.expectCut()) * TABLES * PAD_BYTES) / (2 * MIB);
  expect(share).toBeGreaterThan(0.8);
  expect(share).toBeLessThan(1);
});

test('devices with wrong clocks neither stop the removal nor cost the newest rows', async () => {
  const site = await open('max_size 2MB future 100');
  await site.run('create tsma hourly on d.s function(sum(v)) interval(1h)');
  for (let step = 0; step < 40; step++) {
    const times = [site.start - 100 * 24 * HOUR, site.start + 205 * 24 * HOUR];
    const values = times.map((time) => `(${time + step}, 1, '')`).join('');
    await site.write(1, `d.wrong using d.s tags (-1) values ${values}`);
  }
  await site.cluster.advance(20_000);
  const { bytes, keptFrom } = await site.size();
  expect(bytes / (2 * MIB)).toBeGreaterThan(0.7);
  expect(bytes / (2 * MIB)).toBeLessThan(1);
  // Earlier rows may be left: while the rollup delays a cut, the next round may choose a smaller one.
  const rows = site.rows - Math.ceil((keptFrom - site.start) / ROW_MS);
  const counts = await site.run(
    `select count(pad) from d.s where g >= 0 and ts >= ${keptFrom} partition by tbname`,
  );
  expect(counts).toEqual(Array.from({ length: TABLES }, () => [rows]));
});

test('the status says why a database stays above its limit', async () => {
  const site = await open('max_size 1MB');
  const { cluster, run } = site;
  await run('create tsma yearly on d.s function(sum(v)) interval(3650d)');
  await site.write(16);
  await cluster.advance(20_000);
  expect((await site.size()).note).toContain('has yet to compute the oldest rows');
  expect(await run('select count(pad) from d.s')).toEqual([[TABLES * site.rows]]);
  await run('drop tsma d.yearly');
  await site.untilWithinLimit();

  await run('alter database d max_size 1KB');
  await run('trim database d');
  await cluster.advance(20_000);
  expect((await site.size()).note).toContain('only its newest rows');
  expect(await site.expectCut()).toBeGreaterThan(0);
});

test('a keep below days frees its space before the partition ends', async () => {
  const site = await open('days 100 future 1', { settings: { dropGrace: 0 } });
  await site.write(8);
  await site.run(`insert into d.t0 values (now, 1, 'new')`);
  await site.run('alter database d keep 7');
  await site.cluster.advanceUntil(1000, async () =>
    expect((await site.size()).bytes).toBeLessThan(20 * KIB),
  );
  expect(await site.run('select pad from d.s')).toEqual([['new']]);
});
