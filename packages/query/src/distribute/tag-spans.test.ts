import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { PartsRunner } from '../../test/parts.ts';
import { column } from '../../test/world.ts';
import { distribute } from './distribute.ts';
import { findUsefulSpan } from './tag-spans.ts';

test.each([
  ['a value for each table', 6, 1, (i) => i, 'table'],
  ['a value for each vgroup', 6, 1, (i) => i % 2, 'vgroup'],
  ['NULL in two vgroups', 6, 1, (i) => (i < 2 ? null : i), 'any'],
  ['many long tables', 300, 40, (i) => i, 'table'],
  ['many short tables', 300, 5, (i) => i, 'any'],
  ['too many tables', 33_000, 40, (i) => i, 'any'],
])('%s', async (_name, tables, length, tagOf, span) => {
  const rows = Array.from({ length }, (_, ts) => ({ ts, values: [1] }));
  const runner = new PartsRunner({
    columns: [column('ts', SqlType.TIMESTAMP, 0), column('v', SqlType.INT, 1)],
    tags: [column('k', SqlType.INT, 1)],
    tables: Array.from({ length: tables }, (_, i) => ({
      name: `t${i}`,
      vgId: 2 + (i % 2),
      tags: [tagOf(i)],
      rows,
    })),
    options: { blockRows: 4096, hasStats: true, hasNewestRow: true },
  });
  const plan = await runner.plan(
    'select lag(v) over (partition by k order by ts) from st where v > 0',
  );
  const [question] = distribute(plan, () => 'table').questions;
  expect(await runner.resultOf(findUsefulSpan(question, plan))).toBe(span);
});
