/** Expected series are as observed from TDengine 2.1.2. */
import { SqlType, f64Vector, type TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { Datapoints } from './datapoints.ts';
import { readPanelQueries } from './panel-queries.ts';

const column = (name: string, type: SqlType) => ({ name, type, bytes: 8 });
const numbers = (...values: number[]) => f64Vector(Float64Array.from(values));
const query = { refId: 'A', alias: '', sql: 'select' };

test('a time and a value form one series; further columns label separate series', () => {
  const [ts, v, a] = [
    column('ts', SqlType.TIMESTAMP),
    column('v', SqlType.FLOAT),
    column('a', SqlType.INT),
  ];
  const plain = new Datapoints({ ...query, alias: 'x' }, [ts, v], 'us');
  plain.add({ rows: 2, columns: [numbers(1000, 2000), numbers(5.1, Number.NaN)] }, 2);
  expect(plain.text()).toBe('{"refId":"A","target":"x","datapoints":[[5.10000,1],[null,2]]}');
  const grouped = new Datapoints(query, [v, a, a], 'ms');
  const batch = { rows: 3, columns: [numbers(1, 2, 3), numbers(1, 1, 2), numbers(7, 7, 7)] };
  grouped.add(batch, 3);
  expect(grouped.text()).toBe(
    '{"refId":"A","target":"{a:1,, a:7,}","datapoints":[[1.00000,"-"],[2.00000,"-"]]},' +
      '{"refId":"A","target":"{a:2,, a:7,}","datapoints":[[3.00000,"-"]]}',
  );
  const bare = new Datapoints(query, [ts], 'ms');
  bare.add({ rows: 1, columns: [numbers(5)] }, 1);
  expect(bare.text()).toBe('{"refId":"A","target":"A","datapoints":[[null,5]]}');
});

test('a request must have 1 to 100 queries', () => {
  const codeOf = (text: string): unknown => {
    try {
      return readPanelQueries(Buffer.from(text));
    } catch (error) {
      return (error as TaosError).code;
    }
  };
  expect([codeOf('x'), codeOf('[]'), codeOf(JSON.stringify(Array(101).fill(1)))]).toEqual([
    4434, 4432, 4433,
  ]);
  expect(codeOf('[{"refId":"A","sql":"select 1"},{"refId":"B"},null]')).toEqual([
    { refId: 'A', alias: '', sql: 'select 1' },
  ]);
});
