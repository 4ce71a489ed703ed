/**
 * Compares DDL and `show` with TDengine's recorded responses. The corpus runs against an mnode with
 * fake vnodes, skipping statements on rows, and uses the conformance suite's comparison.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { UNSYNCED_WAL } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { compare, readJsonl, sqlOf } from '../../../conformance/lib.mjs';
import { defaultMnodeConfig, type MnodeConfig } from './config.ts';
import { responseOf, ensureChildren, openHarness, type RestResponse } from './testing/harness.ts';
// @ts-expect-error plain JavaScript without types

interface GoldenStatement {
  readonly id: string;
  readonly sql?: string;
  readonly url?: string;
  readonly auth?: { readonly user: string; readonly password: string } | null;
  readonly bug?: string;
  readonly sqlHex?: string;
  readonly httpStatus?: number;
  readonly raw?: string;
  readonly expect?: { readonly desc?: string };
}

const folder = new URL('../../../conformance/corpus/', import.meta.url).pathname;
const areas = readdirSync(folder).filter((name) => name.endsWith('.jsonl'));

/**
 * Statements whose recorded response deliberately differs from ours, with the reason. They are
 * skipped.
 */
const disputed = JSON.parse(readFileSync(`${folder}../disputed.json`, 'utf8')) as object;

/** Statements that the mnode executes on its own. */
const isDefinition = /^\s*(create|drop|alter|show|describe|desc|use|reset|kill|syncdb|compact)\b/i;
/** An insert that may create a table, which the coordinator requests before it writes the rows. */
const autocreate = /^\s*insert\s+into\s+(\w+)\s+using\s+(\w+)\s+tags\s*\((\d+)\)\s*values/i;
/** Corpus files in which inserts with more than one tag create tables. */
const rowDependent = new Set(['autocreate.jsonl']);

function configOf(header: { readonly config: Partial<MnodeConfig['placement']> }): MnodeConfig {
  return {
    ...defaultMnodeConfig,
    dbDefaults: { ...defaultMnodeConfig.dbDefaults, ...UNSYNCED_WAL, update: 0 },
    fsyncFollowsWal: false,
    placement: { ...defaultMnodeConfig.placement, ...header.config },
  };
}

interface Recorded {
  readonly data: readonly (readonly [string, string])[];
}

/** Returns the configuration of the recorded server. */
function recordedVariables(): readonly (readonly [string, string])[] {
  const statements = readJsonl(`${folder}show.jsonl`) as (GoldenStatement & { expect: Recorded })[];
  return statements.find((statement) => statement.sql === 'show variables')!.expect.data;
}

/** Returns the statement's SQL if the mnode can execute it on its own. */
function definitionOf(statement: GoldenStatement): string | undefined {
  const sql = sqlOf(statement) as string | undefined;
  const special =
    Object.hasOwn(disputed, statement.id) ||
    statement.url !== undefined ||
    statement.bug !== undefined ||
    statement.auth === null ||
    statement.sqlHex !== undefined;
  return special || sql === undefined || !(isDefinition.test(sql) || autocreate.test(sql))
    ? undefined
    : sql;
}

/** Returns how the response differs from the recorded one, or undefined if it matches. */
function difference(statement: GoldenStatement, answer: RestResponse): string | undefined {
  const { raw: _raw, httpStatus: _status, ...plain } = statement;
  const body = Buffer.from(JSON.stringify(answer));
  const verdict = compare(plain, { status: 200, headers: {}, body }) as {
    ok: boolean;
    why?: string;
    desc?: boolean;
  };
  if (!verdict.ok) return verdict.why;
  return verdict.desc === false
    ? `text: ${answer.desc}, expected ${statement.expect?.desc}`
    : undefined;
}

test.each(areas.filter((area) => !rowDependent.has(area)))('%s', async (file) => {
  const [header, ...statements] = readJsonl(folder + file) as [never, ...GoldenStatement[]];
  const { mnode } = await openHarness({ config: configOf(header), variables: recordedVariables() });
  const failures: string[] = [];
  let db: string | undefined;
  for (const statement of statements) {
    const sql = definitionOf(statement);
    if (sql === undefined) continue;
    const session: Session = {
      user: statement.auth?.user ?? 'root',
      db,
      timezone: 'UTC',
      dialect: 2,
    };
    const made = autocreate.exec(sql);
    if (made !== null) {
      const [, name, supertable, tag] = made as unknown as [string, string, string, string];
      if (db !== undefined)
        await ensureChildren(mnode, [db, supertable], [{ name, tags: [Number(tag)] }]).catch(
          () => {},
        );
      continue;
    }
    const answer = await responseOf(mnode, sql, session);
    const used = /^\s*use\s+['"]?(\w+)/i.exec(sql);
    if (used !== null && answer.status === 'succ') db = used[1]!.toLowerCase();
    const why = difference(statement, answer);
    if (why !== undefined) failures.push(`${statement.id} ${sql.slice(0, 100)}\n   ${why}`);
  }
  await mnode.close();
  expect(failures.join('\n')).toBe('');
});
