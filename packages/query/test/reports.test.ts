/**
 * Regression cases from bug reports against TDengine, InfluxDB and QuestDB, with their correct
 * results. There is one server per time zone and one database per report.
 */
import { readFileSync } from 'node:fs';
import { ManualRest } from '@tdnode/testcluster';
import type { SqlResponse } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';

interface Answer {
  readonly head?: readonly string[];
  readonly data?: readonly (readonly unknown[])[];
  /** Rows may come in any order. */
  readonly any?: boolean;
  /** The expected error code. */
  readonly error?: number;
}

interface Report {
  readonly id: string;
  /** Where it was reported. */
  readonly source: string;
  readonly timezone?: string;
  /** Options for `create database`. */
  readonly options?: string;
  /**
   * Statements in order; those without an expected result are setup. `path` is `sqlutc` for times
   * with a zone.
   */
  readonly steps: readonly (readonly [sql: string, answer?: Answer, path?: string])[];
}

const file = new URL('../../../conformance/reports.jsonl', import.meta.url);
const reports = readFileSync(file, 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Report);

const servers = new Map<string, Promise<ManualRest>>();
afterAll(async () => {
  for (const server of servers.values()) await (await server).close();
});

async function serverIn(timezone: string): Promise<ManualRest> {
  const known = servers.get(timezone);
  if (known !== undefined) return known;
  const started = ManualRest.open({ timezone });
  servers.set(timezone, started);
  return started;
}

/** Formats the expected and the actual result as strings for comparison. */
function compared(wanted: Answer, got: SqlResponse): [string[], string[]] {
  if (wanted.error !== undefined) return [[`error ${wanted.error}`], [`${got.status} ${got.code}`]];
  const texts = ({ head, data = [] }: Pick<Answer, 'head' | 'data'>): string[] => {
    const rows = data.map((row) => JSON.stringify(row));
    const ordered = wanted.any === true ? rows.sort() : rows;
    return wanted.head === undefined ? ordered : [JSON.stringify(head), ...ordered];
  };
  return [texts(wanted), got.status === 'succ' ? texts(got) : [JSON.stringify(got)]];
}

test.each(reports.map((report, number) => ({ ...report, number })))(
  '$id ($source)',
  async ({ timezone = 'UTC', options = '', steps, number }) => {
    const server = await serverIn(timezone);
    const db = `report${number}`;
    await server.sql(`create database ${db} keep 36500 ${options}`);
    for (const [text, answer, path = 'sql'] of steps) {
      const sql = text.replaceAll('$DB', db);
      const got = await server.sql(sql, `/rest/${path}/${db}`);
      if (answer === undefined) continue;
      const [wanted, came] = compared(answer, got);
      expect(came, sql.slice(0, 300)).toEqual(wanted);
    }
  },
);
