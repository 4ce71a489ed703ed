/** Requests to a server whose default is dialect 3, and a string that tells the dialects apart. */
import { until, type ServerClient, type SqlResponse } from '@tdnode/testkit';
import { expect } from 'vitest';

export const T = 1_700_000_000_000;
export const ROOT = 'root:taosdata';
/** Has a tab in dialect 3, and a backslash and a `t` in dialect 2. */
export const PROBE = String.raw`'a\tb'`;
export const VALUE = { 2: String.raw`a\tb`, 3: 'a\tb' };

export const SETTINGS = {
  compatibleWith: 3,
  restfulDialect: 'auto',
  timezone: 'Asia/Shanghai',
  maxFirstStreamCompDelay: 1000,
  retryStreamCompDelay: 200,
};

/** Creates `d.t`, which has the value of `PROBE` in each dialect, on a server with `SETTINGS`. */
export async function openDialectClient(server: ServerClient) {
  function post(url: string, body: string, login = ROOT, headers = {}): Promise<Response> {
    const authorization = login.includes(':') ? `Basic ${btoa(login)}` : `Bearer ${login}`;
    return fetch(server.rest + url, {
      method: 'POST',
      body,
      headers: { authorization, ...headers },
    });
  }

  async function run(sql: string, url = '/rest/sql', login = ROOT) {
    const response = await post(url, sql, login);
    const { data, desc } = (await response.json()) as SqlResponse;
    if (data === undefined) throw new Error(`${desc}: ${response.headers.get('x-taos-detail')}`);
    return data;
  }

  const runIn = (dialect: 2 | 3, sql: string) => run(sql, `/rest/sql?dialect=${dialect}`);

  /** The dialect that a request runs in. */
  async function dialectAt(url: string, login = ROOT): Promise<number> {
    const rows = await run(`select v from d.t where note = ${PROBE}`, url, login);
    return rows[0]![0] === 1 ? 3 : 2;
  }

  const updateOf = async (db: string) =>
    (await run('show databases')).find(([name]) => name === db)![17];

  /** Creates a continuous query in each dialect. */
  const createSums = async (): Promise<void> => {
    await run('create database live keep 36500');
    await run('create table live.t (ts timestamp, v int, note binary(9))');
    for (const dialect of [2, 3] as const)
      await runIn(
        dialect,
        `create table live.sum${dialect} as select _wstart, sum(v) as total from live.t where note = ${PROBE} interval(1s)`,
      );
  };

  /** Writes a row for each of those, and expects that each sums its own. */
  const expectSums = async (nowMs: number): Promise<void> => {
    const shown = (await run('show cluster streams')).map((row) => [row[1], row[7]].join(' '));
    expect(shown).toEqual(['live.sum2 2', 'live.sum3 3']);
    const start = Math.ceil(nowMs / 1000) * 1000;
    await run(
      String.raw`insert into live.t values (${start}, 3, 'a\tb') (${start + 1}, 2, 'a\\tb')`,
    );
    for (const dialect of [2, 3]) {
      const sums = () => run(`select total from live.sum${dialect} where _c0 = ${start}`);
      await until(async () => (await sums()).length > 0);
      expect(await sums()).toEqual([[dialect]]);
    }
  };

  await run('create database d keep 36500');
  await run('create table d.s (ts timestamp, v int, note binary(20)) tags (site binary(20))');
  await run(
    String.raw`insert into d.t using d.s tags ('x') values (${T}, 1, 'a\tb') (${T + 1}, 2, 'a\\tb')`,
  );
  return { post, run, runIn, dialectAt, updateOf, createSums, expectSums };
}
