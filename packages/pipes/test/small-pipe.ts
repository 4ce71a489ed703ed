/** The start of each test of a mistake or a restore. */
import type { LocalDnode } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { expect } from 'vitest';
import { DAY, T } from './meters.ts';
import { untilPipe } from './pipe-harness.ts';

const OLD = T - 300 * DAY;
export const METERS = 'create table m (ts timestamp, v int, w int) tags (site int)';
export const NORTH = "tag plant 'n'";

/** Runs statements in a database, and returns the rows of the last. */
export const sessionOf =
  (server: LocalDnode, db: string) =>
  async (...statements: string[]) => {
    let result;
    for (const text of statements) {
      result = await server.sql(text, `/rest/sql/${db}?dialect=3`);
      expect(result, text.slice(0, 200)).not.toHaveProperty('desc');
    }
    return result.data;
  };

/**
 * Makes the function that starts a pipe named as its database. The table `a` has two rows, and an
 * older one that only the centre keeps.
 */
export const beginOn =
  (plant: LocalDnode, centre: LocalDnode) =>
  async (db: string, clauses = '', { options = '', to = 'centre', source = plant } = {}) => {
    const [here, there] = [sessionOf(source, db), sessionOf(centre, db)];
    const create = `create pipe ${db} from database ${db} to ${to} ${clauses}`;
    /** The verdicts of a check or repair, and then the pipe's status. */
    const settles = async (
      verdicts: string,
      status = 'running',
      statement = `check pipe ${db}`,
    ) => {
      const rows = await objectsOf(source, statement);
      expect(rows.map((row) => row.status).join(), JSON.stringify(rows)).toBe(verdicts);
      return untilPipe(source, db, { status });
    };
    await sql(centre, `create database ${db}`);
    await sql(source, `create database ${db} keep 30 ${options}`);
    await here(
      METERS,
      `insert into a using m tags (1) values (${T}, 1, 10) (${T + 1}, 2, 20)`,
      create,
    );
    await settles('equal');
    await there(`insert into ${clauses.includes(NORTH) ? 'n_a' : 'a'} values (${OLD}, 0, 5)`);
    return {
      here,
      there,
      create,
      settles,
      repair: (clause = '', verdicts = 'equal') =>
        settles(verdicts, 'running', `repair pipe ${db} ${clause}`),
      paused: (...statements: string[]) =>
        here(`pause pipe ${db}`, ...statements, `resume pipe ${db}`),
      degraded: (text: string) =>
        untilPipe(source, db, { status: 'degraded', detail: expect.stringContaining(text) }),
      column: async (text: string) => (await there(`select ${text}`)).flat(),
      end: () => here(`drop pipe ${db}`),
    };
  };
