/**
 * A small in-memory database for end-to-end query tests: tables spread over vgroups, SQL in, plain
 * values out.
 */
import { decode, encode } from '@tdnode/codec';
import { vectorValue, type Column, type SqlType, type TagValue } from '@tdnode/common';
import { BUILD_LEVEL, fragmentShape, rightsChecked, type Fragment } from '@tdnode/contracts';
import { ParseCache, parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect } from 'vitest';
import {
  PlanCache,
  canMergeSynchronously,
  mergeSynchronously,
  planSelect,
  runFragment,
  runPlan,
  targetsOfPlan,
  type PlanColumn,
  type PlanEnvironment,
  type PlanHost,
  type PlanTable,
  type QueryPlan,
} from '../src/index.ts';
import { ArrayScan, type ArrayRow, type ArrayScanOptions, type ArrayTable } from './array-scan.ts';

export const SUPERTABLE_UID = 1;
export const NOW = 1_700_000_000_000;

export interface WorldTable {
  readonly name: string;
  readonly tags: readonly TagValue[];
  readonly rows: readonly ArrayRow[];
  readonly vgId: number;
}

export interface World {
  readonly columns: readonly Column[];
  readonly tags: readonly Column[];
  /** The child tables of the supertable `st`. */
  readonly tables: readonly WorldTable[];
  readonly options: ArrayScanOptions;
  readonly environment?: Partial<PlanEnvironment>;
}

export type Value = null | number | bigint | string;

export interface QueryResult {
  readonly columns: readonly PlanColumn[];
  readonly rows: readonly Value[][];
  /** By vgroup id. */
  readonly scans: ReadonlyMap<number, ArrayScan>;
}

/** Builds a column definition, 8 bytes wide by default. */
export function column(name: string, type: SqlType, colId: number, bytes = 8): Column {
  return { name, type, bytes, colId };
}

/** The planner's view of a world. */
export function environmentOf(world: World): PlanEnvironment {
  const schema = { version: 1, columns: world.columns, tags: world.tags };
  const find = (name: string): PlanTable | undefined => {
    // `st2` is an alias of the same supertable, for self-joins.
    if (name === 'st' || name === 'st2') {
      return { uid: SUPERTABLE_UID, db: 'd', name, kind: 'stable', vgId: 0, schema };
    }
    const at = world.tables.findIndex((table) => table.name === name);
    const table = world.tables[at];
    if (table === undefined) return undefined;
    return { uid: at + 2, db: 'd', name, kind: 'child', vgId: table.vgId, schema };
  };
  return {
    table(_db, name) {
      const table = find(name);
      return table && rightsChecked(table, 'no user');
    },
    vgroups: () => vgroupsOf(world),
    db: 'd',
    user: 'root',
    dialect: 2,
    version: '2.1.2.0',
    precision: 'ms',
    timeZone: { name: 'UTC', offsetMs: () => 0 },
    now: NOW,
    keepColumnName: false,
    memoryBudgetBytes: 64 << 20,
    ...world.environment,
  };
}

function vgroupsOf(world: World): number[] {
  return [...new Set([2, ...world.tables.map((table) => table.vgId)])];
}

/** The vnode of one vgroup. */
export function scanOf(world: World, vgId: number): ArrayScan {
  const tables = world.tables.flatMap((table, i): ArrayTable[] =>
    table.vgId === vgId
      ? [
          {
            uid: i + 2,
            name: table.name,
            stableUid: SUPERTABLE_UID,
            tags: table.tags,
            columns: world.columns,
            rows: table.rows,
          },
        ]
      : [],
  );
  return new ArrayScan(tables, world.options);
}

/** Runs a SELECT as coordinator and vnodes would. */
export async function query(sql: string, world: World): Promise<QueryResult> {
  const answer = await queryAt(BUILD_LEVEL, sql, world);
  await expectSameOnFastPath(sql, world, answer.rows);
  return answer;
}

/** Runs a SELECT in a cluster at the given feature level. */
export async function queryAt(
  featureLevel: number,
  sql: string,
  world: World,
): Promise<QueryResult> {
  const statement = parseStatement(sql, { dialect: environmentOf(world).dialect });
  if (statement.kind !== 'select') throw new Error('a select is wanted');
  // Plans go to other threads, and fragments to other dnodes.
  const plan = structuredClone(planSelect(statement, { ...environmentOf(world), featureLevel }));
  const sent = (fragment: Fragment): Fragment =>
    decode(fragmentShape, encode(fragmentShape, fragment, featureLevel), featureLevel);
  const scans = new Map(vgroupsOf(world).map((vgId) => [vgId, scanOf(world, vgId)]));
  const host: PlanHost = {
    open: (target) => stream(sent(target.fragment), scans.get(target.vgId)!),
    pause: () => Promise.resolve(),
    isDue: () => false,
  };
  const rows: Value[][] = [];
  for await (const batch of runPlan(plan, host)) {
    for (let row = 0; row < batch.rows; row++) {
      rows.push(batch.columns.map((vector) => plain(vectorValue(vector, row))));
    }
  }
  return { columns: plan.columns, rows, scans };
}

/**
 * Checks that the coordinator's fast path gives the same rows: a plan cached from a select with
 * other literals, and a synchronous merge. Does nothing if the query does not qualify.
 */
async function expectSameOnFastPath(
  sql: string,
  world: World,
  rows: readonly Value[][],
): Promise<void> {
  const plan = planFromCache(sql, world);
  if (plan === undefined || !canMergeSynchronously(plan)) return;
  const parts = targetsOfPlan(plan).map(({ vgId, fragment }) =>
    [...runFragment(structuredClone(fragment), scanOf(world, vgId))].filter(
      (bytes) => bytes !== undefined,
    ),
  );
  const batches = mergeSynchronously(plan, parts);
  const same = batches?.flatMap((batch) =>
    Array.from({ length: batch.rows }, (_, row) =>
      batch.columns.map((vector) => plain(vectorValue(vector, row))),
    ),
  );
  if (same !== undefined) expect(same, sql).toEqual(rows);
}

/** Plans through `ParseCache` and `PlanCache`. Undefined if they do not cache such selects. */
function planFromCache(sql: string, world: World): QueryPlan | undefined {
  const selects = new ParseCache();
  const plans = new PlanCache();
  const environment = environmentOf(world);
  const where = sql.toLowerCase().indexOf('where');
  const other = sql.replaceAll(/\d/g, (digit, at: number) =>
    where >= 0 && at > where ? String((Number(digit) + 1) % 10) : digit,
  );
  for (const text of [other, other, other, sql, sql]) {
    const select = selects.parse(text, environment);
    if (select.kind !== 'select') return undefined;
    const known = plans.find(select, environment);
    if (known !== undefined && text === sql) return known;
    try {
      plans.add(select, environment, planSelect(select, environment));
    } catch (error) {
      if (text === sql) throw error;
    }
  }
  return plans.find(selects.parse(sql, environment) as SelectStatement, environment);
}

async function* stream(fragment: Fragment, scan: ArrayScan): AsyncGenerator<Uint8Array> {
  for (const bytes of runFragment(fragment, scan)) {
    if (bytes === undefined) await Promise.resolve();
    else yield bytes;
  }
}

function plain(value: TagValue): Value {
  return value instanceof Uint8Array ? new TextDecoder().decode(value) : value;
}

/** Encodes a string as UTF-8. */
export function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}
