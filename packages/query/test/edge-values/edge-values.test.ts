/** Every aggregate over the edge values of every type, on each way from the rows to a result. */
import { isNumberType } from '@tdnode/common';
import { DirectServer } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ignoresOrder, type FunctionDefinition } from '../../src/functions/aggregator.ts';
import { allFunctions, functionForms } from '../../src/functions/table.ts';
import {
  LATE,
  LONG_SERIES,
  SCHEMA,
  SHORT_SERIES,
  valuesText,
  type EdgeColumn,
  type Series,
} from './cases.ts';
import { columnsFor, differencesOf, type Source } from './compare.ts';
import { EXEMPT, REFERENCES } from './references.ts';

const ROWS_PER_INSERT = 256;
const withState = [...allFunctions, ...functionForms].filter(
  ({ family }) => family !== 'series' && family !== 'interp',
);
const aggregates = withState.filter(({ name }) => name in REFERENCES);
let server: DirectServer;

async function insert(supertable: string, table: string, g: number, series: Series): Promise<void> {
  for (let from = 0; from < series.length; from += ROWS_PER_INSERT) {
    const values = valuesText(series.slice(from, from + ROWS_PER_INSERT));
    const sql = `insert into ${table}${g} using ${supertable} tags (${g}) values ${values}`;
    await server.sql(sql);
  }
}

beforeAll(async () => {
  const clock = new ManualClock(Date.UTC(2024, 4, 3));
  server = await DirectServer.open(new MemoryFileSystem(), clock, {
    maxSQLLength: 1 << 20,
    sqlDialect: 3,
  });
  await server.sql('create database d vgroups 3 days 10 maxrows 256');
  for (const name of ['whole', 'parts', 'lengthy'])
    await server.sql(`create table ${name} (ts timestamp, ${SCHEMA}) tags (g int)`);
  await server.sql('create table lookup (ts timestamp, k int)');
  for (const [g, series] of SHORT_SERIES.entries()) {
    await insert('whole', 'whole', g, series);
    await insert(
      'parts',
      'early',
      g,
      series.filter(({ ts }) => ts < LATE),
    );
    await insert(
      'parts',
      'late',
      g,
      series.filter(({ ts }) => ts >= LATE),
    );
    await server.sql(`insert into lookup values (${LATE + g}, ${g})`);
  }
  for (const [g, series] of LONG_SERIES.entries()) await insert('lengthy', 'lengthy', g, series);
});
afterAll(() => server.close());

function sourceOf(select: Source['select'], series = SHORT_SERIES): Source {
  return {
    series,
    select,
    query: async (sql, dialect) => (await server.query(sql, 'UTC', dialect)).rows,
  };
}

function byTable(supertable: string): Source['select'] {
  return (calls, where) =>
    `select g, ${calls.join()} from ${supertable} where ${where} partition by g, tbname`;
}

async function differences(
  definitions: readonly FunctionDefinition[],
  source: Source,
  columnsOf = columnsFor,
): Promise<string[]> {
  const found: string[] = [];
  for (const definition of definitions) {
    const columns = columnsOf(definition);
    expect(columns, definition.name).not.toEqual([]);
    found.push(...(await differencesOf(definition, columns, source)));
  }
  return found;
}

test('every aggregate has a reference', () => {
  const known = [...Object.keys(REFERENCES), ...Object.keys(EXEMPT)];
  expect(known.sort()).toEqual(withState.map(({ name }) => name).sort());
});

describe.each(['the memtable', 'files'])('from %s', (place) => {
  beforeAll(async () => {
    if (place === 'files') await server.sql('flush database d');
  });

  test('of one table', async () => {
    expect(await differences(aggregates, sourceOf(byTable('whole')))).toEqual([]);
  });

  test('with block statistics', async () => {
    const taking = aggregates.filter(({ doc }) => doc.statistics !== 'none');
    expect(await differences(taking, sourceOf(byTable('lengthy'), LONG_SERIES))).toEqual([]);
  });
});

test('merged across tables and vgroups', async () => {
  const merging = aggregates.filter(
    ({ onSupertables, consecutive }) => onSupertables === 'yes' && consecutive === undefined,
  );
  const source = sourceOf(
    (calls, where) => `select g, ${calls.join()} from parts where ${where} partition by g`,
  );
  expect(await differences(merging, source)).toEqual([]);
});

test('from the results of groups below a join', async () => {
  // So few rows are aggregated before a join only if their table has a rollup.
  await server.sql('create tsma counted on parts function(count(*)) interval(1d)');
  const splitting = aggregates.filter(({ splits }) => splits !== 'no');
  const source = sourceOf(
    (calls, where) =>
      `select k, ${calls.join()} from parts join lookup on g = k and length(parts.tbname) > -k where ${where} group by k`,
  );
  const plan = await source.query(`explain ${source.select(['sum(double_0)'], 'g >= 0')}`, 3);
  expect(plan.join('\n')).toMatch(/vgroup \d: sum\(double_0\)/);
  expect(await differences(splitting, source)).toEqual([]);
});

test('as window functions', async () => {
  const framing = aggregates.filter((one) => one.family === 'aggregate' && ignoresOrder(one));
  const framed = (call: string): string =>
    `${call} over (partition by g order by ts rows between 2 preceding and 2 following)`;
  const source = sourceOf(
    (calls, where) => `select distinct g, ${calls.map(framed).join()} from whole where ${where}`,
  );
  expect(await differences(framing, source)).toEqual([]);
});

function storedColumns(definition: FunctionDefinition): EdgeColumn[] {
  const { takesAnyType = false } = definition.stored!;
  return columnsFor(definition).filter(({ type }) => takesAnyType || isNumberType(type));
}

describe('rolled up', () => {
  const storing = aggregates.filter(({ stored }) => stored !== undefined);
  const named = (name: string): FunctionDefinition[] => storing.filter((one) => one.name === name);
  const source = sourceOf(byTable('whole'));

  /** Creates a rollup, and waits until a call reads only its states, `windows` for each table. */
  async function create(statement: string, call: string, windows: number): Promise<void> {
    await server.sql(statement);
    await server.advanceUntil(20_000, async () => {
      const plan = await source.query(`explain analyze ${source.select([call], 'g >= 0')}`, 3);
      const counts = Array.from(plan.join().matchAll(/; (\d+) rows decoded/g), ([, rows]) =>
        Number(rows),
      );
      expect(counts.reduce((a, b) => a + b)).toBe(windows * SHORT_SERIES.length);
    });
  }

  function createDaily(definitions: readonly FunctionDefinition[]): Promise<void> {
    const calls = definitions.flatMap((one) =>
      storedColumns(one).map(({ name }) => `${one.name}(${name})`),
    );
    return create(
      `create tsma daily on whole function(${calls.join()}) interval(1d)`,
      calls[0]!,
      2,
    );
  }

  test.each([
    ['sum', 'avg'],
    ['avg', 'sum'],
  ])('%s from the states of %s', async (asked, stored) => {
    await createDaily(named(stored));
    const found = await differences(named(asked), source, storedColumns);
    await server.sql('drop tsma daily');
    expect(found).toEqual([]);
  });

  test('from its own states, and from states of those', async () => {
    await createDaily(storing);
    expect(await differences(storing, source, storedColumns)).toEqual([]);
    await create('create recursive tsma monthly on daily interval(1n)', 'count(*)', 1);
    expect(await differences(storing, source, storedColumns)).toEqual([]);
  });
});
