/** A server with the supertable `d.m`, for the tests of `undo`. */
import { errorMessageOf } from '@tdnode/common';
import { DirectServer, copyFiles, openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { onTestFinished } from 'vitest';

export const NOW = Date.UTC(2024, 0, 1);
/** The rows of `a` and `b` are at the five seconds from here on. */
export const T0 = NOW - 3_600_000;

/** `options` are those of `d`. */
export async function openSite(options = '', settings = {}) {
  const clock = new ManualClock(NOW);
  let { server, fs } = await openWithTables(clock, options, settings);
  onTestFinished(() => server.close());

  /** Runs a statement in dialect 3 that returns no rows. */
  const change = async (text: string, user = 'root') => {
    const result = await server.coordinator.execute(Buffer.from(text), {
      user,
      password: '',
      pathDb: 'd',
      dialect: 3,
      timezone: 'UTC',
      signal: undefined,
      clientAddress: '127.0.0.1',
    });
    return { rows: result.kind === 'affected' ? result.rows : NaN, warning: result.warning };
  };
  /** Like `change`, for a statement that waits for the clock. */
  const timed = async (text: string) => {
    let isDone = false;
    const result = change(text).finally(() => (isDone = true));
    await Promise.all([result, server.advanceUntil(100, () => isDone)]);
    return result;
  };
  const site = {
    get server() {
      return server;
    },
    get fs() {
      return fs;
    },
    change,
    timed,
    rows: async (text: string) => (await server.query(text)).rows,
    all: (table = 'm') => site.rows(`select tbname, * from ${table} order by tbname, ts`),
    refusal: (text: string, user = 'root') =>
      change(text, user).then(() => 'accepted', errorMessageOf),
    /** The id of the newest change. */
    lastId: async () => Number((await server.sql('show dropped'))[0]![6]),
    undoLast: async (rest = '') => timed(`undo ${await site.lastId()} ${rest}`),
    /** The names in the undo folder of vgroup 2. */
    undoFiles: () => {
      const folder = '/data/vnode/vnode2/undo';
      return fs.exists(folder) ? fs.list(folder) : [];
    },
    /** Continues with the files that a kill would leave. */
    async crash() {
      const left = copyFiles(fs);
      await server.close();
      fs = left;
      server = await DirectServer.open(fs, clock, settings);
    },
  };
  const ticksPerMs = options.includes("'ns'") ? 1_000_000n : 1n;
  for (const [i, table] of ['a', 'b'].entries()) {
    const values = [0, 1, 2, 3, 4].map(
      (n) =>
        `(${BigInt(T0 + n * 1000) * ticksPerMs}, ${10 * i + n}, ${n / 4}, ${n === 2 ? null : `'é${n}'`})`,
    );
    await change(`insert into ${table} values ${values.join(' ')}`);
  }
  return site;
}
