import { expect } from 'vitest';
import { isFull } from '../tiers.ts';
import { generateCondition, type Condition, type ConditionForm } from './generate.ts';
import { IDS } from './tables.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 500 : 50));

/** A client of a database that `createTables` has made. */
export interface ChangingClient {
  readonly syntax: ConditionForm['syntax'];
  /** Runs `insertRows`. */
  refill(): Promise<unknown>;
  query(sql: string, values: Condition['values']): Promise<readonly { id: number }[]>;
  /** Returns the number of rows that the statement reports. */
  change(sql: string, values: Condition['values']): Promise<number>;
}

/** Checks that `insert … select`, `update` and `delete` take the rows that `select` finds. */
export async function expectChangesLikeSelects(client: ChangingClient): Promise<void> {
  const form = { syntax: client.syntax, hasSubqueries: true, hasParameters: true };
  let partial = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + CASES; seed++) {
    const condition = generateCondition(seed, form);
    const rows = await check(client, condition).catch((cause: unknown) => {
      throw new Error(`seed ${seed}: ${condition.text} ${JSON.stringify(condition.values)}`, {
        cause,
      });
    });
    if (rows > 0 && rows < IDS.length) partial++;
  }
  expect(partial, 'conditions that tell rows apart').toBeGreaterThanOrEqual(Math.floor(CASES / 2));
}

/** Returns the number of rows that the condition finds. */
async function check(client: ChangingClient, { text, values }: Condition): Promise<number> {
  const idsFrom = async (source: string, own: Condition['values'] = []): Promise<number[]> => {
    const rows = await client.query(`select id from ${source}`, own);
    return rows.map(({ id }) => id).toSorted((a, b) => a - b);
  };
  await client.refill();
  await client.change('delete from copies where true', []);
  const found = await idsFrom(`m where ${text}`, values);
  const others = IDS.filter((id) => !found.includes(id));
  for (const [head, source, expected] of [
    ['insert into copies select ts, id from m', 'copies', found],
    ['update m set v = 1', 'm where v = 1', found],
    ['delete from m', 'm', others],
  ] as const) {
    const count = await client.change(`${head} where ${text}`, values);
    expect({ count, ids: await idsFrom(source) }, head).toEqual({
      count: found.length,
      ids: expected,
    });
  }
  return found.length;
}
