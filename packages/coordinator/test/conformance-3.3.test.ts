/** The results recorded from TDengine 3.3.6, against a dnode with `compatibleWith 3.3`. */
import { readFileSync } from 'node:fs';
import { startDnode, type LocalDnode } from '@tdnode/testcluster';
import { expect, test } from 'vitest';

type Row = readonly unknown[];

/** A part that was not recorded is not compared. */
interface Recorded {
  readonly id: string;
  readonly db: string;
  readonly sql: string;
  readonly expect: {
    readonly names?: readonly string[];
    readonly types?: readonly string[];
    readonly data?: readonly Row[];
  };
}

interface Response3 {
  readonly code: number;
  readonly desc?: string;
  readonly column_meta: readonly (readonly [name: string, type: string])[];
  readonly data: readonly Row[];
}

function read(name: string): string {
  const folder = new URL('../../../conformance/tdengine-3.3/', import.meta.url);
  return readFileSync(new URL(name, folder), 'utf8');
}

const records = read('corpus.jsonl')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Recorded);
const listed = Object.values(JSON.parse(read('disputed.json')) as Record<string, string[]>).flat();

/** Fractions need only agree in six digits. */
function isSameValue(wanted: unknown, got: unknown): boolean {
  if (typeof wanted !== 'number' || typeof got !== 'number')
    return JSON.stringify(wanted) === JSON.stringify(got);
  if (Number.isSafeInteger(wanted) && Number.isSafeInteger(got)) return wanted === got;
  return Math.abs(wanted - got) <= 1e-6 * Math.max(Math.abs(wanted), 1e-3);
}

function hasSameRows(wanted: readonly Row[], got: readonly Row[]): boolean {
  const left = [...got];
  for (const row of wanted) {
    const at = left.findIndex((other) => row.every((value, i) => isSameValue(value, other[i])));
    if (at < 0) return false;
    left.splice(at, 1);
  }
  return left.length === 0;
}

/** How the server's response differs from the recorded one; undefined if it does not. */
async function differenceOf(dnode: LocalDnode, record: Recorded): Promise<string | undefined> {
  const { names, types, data } = record.expect;
  const path = record.db === '' ? '/rest/sql' : `/rest/sql/${record.db}`;
  const got = (await dnode.sql(record.sql, `${path}?response_format=3`)) as unknown as Response3;
  if (got.code !== 0) return got.desc;
  const [gotNames, gotTypes] = [0, 1].map((at) => got.column_meta.map((meta) => meta[at]).join());
  if (names !== undefined && names.join() !== gotNames) return `names ${gotNames}`;
  if (types !== undefined && types.join() !== gotTypes) return `types ${gotTypes}`;
  return data === undefined || hasSameRows(data, got.data) ? undefined : JSON.stringify(got.data);
}

test('every statement that is not disputed returns the recorded result', async () => {
  const settings = { compatibleWith: 3.3, timezone: 'Asia/Shanghai' };
  const dnode = await startDnode(settings);
  const failures = new Map<string, string>();
  for (const record of records) {
    const difference = await differenceOf(dnode, record);
    if (difference !== undefined) failures.set(record.id, `${record.sql}: ${difference}`);
  }
  expect([...failures].filter(([id]) => !listed.includes(id))).toEqual([]);
  expect(
    listed.filter((id) => !failures.has(id)),
    'passes: strike it from conformance/tdengine-3.3/disputed.json',
  ).toEqual([]);
});
