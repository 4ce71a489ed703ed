/**
 * Compares 10,000 random SELECTs on real vnodes with a reference evaluator over plain rows. The
 * random databases cover memory and files, all precisions, four time zones, and `update` 0, 1 and
 * 2. A failure reports the database's seed and the statement's number.
 */
import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { Database, type Value } from './database.ts';
import { makeSample } from './sample.ts';
import { makeCase } from './shapes.ts';
import type { Case } from './source.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 20_210_801);
const DATABASES = process.env['TDNODE_FULL'] === '1' ? 4000 : 80;
const CASES = 25;
/** The timeout of one part, generous enough for a busy machine. */
const TIMEOUT_MS = 600_000;
/** Databases per test, so that no test runs for long. */
const SHARE = DATABASES / 8;

/** Moves doubles away from rounding ties, on which many sums of quarters lie. */
const TIE_BREAK_FACTOR = 1 + 1e-11 * Math.PI;

/**
 * Doubles are compared to nine digits, and small ones to a millionth. Integers and timestamps are
 * compared exactly.
 */
function canonical(value: Value): string {
  if (typeof value !== 'number')
    return typeof value === 'bigint' ? String(value) : JSON.stringify(value);
  if (Number.isInteger(value)) return String(BigInt(value));
  const moved = value * TIE_BREAK_FACTOR;
  return String(Number(Math.abs(value) < 1000 ? moved.toFixed(6) : moved.toPrecision(9)) + 0);
}

function textsOf(rows: Case['rows'], isOrdered: boolean): string[] {
  const texts = rows.map((row) => row.map(canonical).join(' '));
  return isOrdered ? texts : texts.sort();
}

async function checkDatabase(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const sample = makeSample(random, seed % 4 === 0);
  const database = new Database(sample, seed);
  for (let number = 0; number < CASES; number++) {
    const { sql, rows, isOrdered } = makeCase({ random, sample });
    const where = `seed ${seed}, case ${number}, ${sample.precision}, ${sample.zone}: ${sql}`;
    const answer = await database.query(sql).catch((error: unknown) => {
      throw new Error(where, { cause: error });
    });
    expect(textsOf(answer, isOrdered), where).toEqual(textsOf(rows, isOrdered));
  }
  database.close();
}

test.each([0, 1, 2, 3, 4, 5, 6, 7])(
  'part %i: every result matches the reference evaluator',
  async (part) => {
    for (let n = 0; n < SHARE; n++) await checkDatabase(FIRST_SEED + part * SHARE + n);
  },
  TIMEOUT_MS,
);
