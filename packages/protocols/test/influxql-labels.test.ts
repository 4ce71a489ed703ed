/** InfluxQL chooses the same series as remote read, wherever their labels are stored. */
import { startDnode } from '@tdnode/testcluster';
import { describe, expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

type Labels = Readonly<Record<string, string>>;
type Matcher = readonly [name: string, operator: string, value: string];

interface Result {
  readonly error?: string;
  readonly series?: { readonly tags?: Labels; readonly values: unknown[][] }[];
}

const MS = 1_700_000_000_000;
const LONG_NAME = 'container_label_annotation_io_kubernetes_container_terminationMessagePolicy';
const LONG_METRIC = 'm'.repeat(200);
const WIDE = `${'x'.repeat(4001)}"\\é`;
const FULL: Labels = Object.fromEntries(Array.from({ length: 128 }, (_, i) => [`a${i}`, 'v']));

/** A label's name, and its value in each series. The series also have `more`. */
const KINDS: Readonly<Record<string, { name: string; values: string[]; more?: Labels }>> = {
  'a long name': { name: LONG_NAME, values: ['File', 'Log', ''] },
  'a label beyond the 128th': { name: 'zone', values: ['File', 'Log', ''], more: FULL },
  'a wide value': { name: 'query', values: [WIDE, 'Log', ''] },
  "a wide value under a field's name": { name: 'value', values: [WIDE, 'Log', ''] },
};

async function rowsOf(client: ProtocolClient, db: string, q: string): Promise<unknown[][]> {
  const { error, series = [] }: Result = await client.influx(db, q);
  expect(error, q.slice(0, 200)).toBeUndefined();
  return series.flatMap(({ values }) => values);
}

/** The sample of each series is its position. */
async function write(client: ProtocolClient, db: string, all: readonly Labels[]): Promise<void> {
  const series = all.map((labels, i) => ({
    labels: { __name__: 'm', ...labels },
    samples: [[i, MS + i] as const],
  }));
  expect((await client.remoteWrite(db, 1, ...series)).status).toBe(204);
}

function conditionOf([name, operator, value]: Matcher): string {
  const reference = name === 'value' ? 'value::tag' : `"${name}"`;
  const literal = operator.endsWith('~') ? `/^${value}$/` : `'${value.replaceAll('\\', '\\\\')}'`;
  return `${reference} ${operator} ${literal}`;
}

describe.each([
  ['this level', {}],
  ['the level of 0.7.0', { maxFeatureLevel: 40 }],
])('at %s', async (_level, settings) => {
  const client = new ProtocolClient(await startDnode(settings));
  let databases = 0;
  const samplesOf = async (db: string, where = ''): Promise<unknown[]> =>
    (await rowsOf(client, db, `select value from /./ ${where}`)).map(([, value]) => value);

  test.each(Object.entries(KINDS))('%s is matched', async (_kind, { name, values, more }) => {
    const db = `d${++databases}`;
    const all = values.map((value): Labels => ({ ...more, ...(value && { [name]: value }) }));
    const matchers = ['=', '!='].flatMap((operator): Matcher[] => [
      [name, operator, values[0]!],
      [name, operator, ''],
      [name, operator === '=' ? '=~' : '!~', '[Fx].*'],
    ]);
    for (const matcher of matchers) {
      const where = `where ${conditionOf(matcher)}`;
      await write(client, db, all);
      const read = (await client.remoteRead(db, matcher)) as { values: number[] }[];
      const matching = read.flatMap((series) => series.values).toSorted((a, b) => a - b);
      const others = [...all.keys()].filter((i) => !matching.includes(i));
      expect(others).toHaveLength(matcher[1].startsWith('=') ? 2 : 1);
      expect(await samplesOf(db, where)).toEqual(matching);
      expect(await rowsOf(client, db, `show series ${where}`)).toHaveLength(matching.length);
      for (const removal of ['delete', 'drop series']) {
        await write(client, db, all);
        await rowsOf(client, db, `${removal} from m ${where}`);
        expect(await samplesOf(db), `${removal} ${where.slice(0, 200)}`).toEqual(others);
      }
    }
  });

  test.each(Object.entries(KINDS))('%s is listed', async (_kind, { name, values, more }) => {
    const db = `d${++databases}`;
    await write(
      client,
      db,
      values.map((value): Labels => ({ ...more, ...(value && { [name]: value }) })),
    );
    const { series }: Result = await client.influx(
      db,
      `select sum(value) from m group by "${name}"`,
    );
    expect(series!.map(({ tags }) => tags![name])).toEqual(values.toSorted());
    expect(await rowsOf(client, db, `show tag values with key = "${name}"`)).toEqual(
      values
        .filter((value) => value !== '')
        .toSorted()
        .map((value) => [name, value]),
    );
    const selected = await rowsOf(client, db, `select value, "${name}"::tag from m`);
    expect(selected.map((row) => row[2] ?? '')).toEqual(values);
    for (const q of ['select * from m', 'select last(value) from m group by /^[_qv]/'])
      expect(await rowsOf(client, db, q)).toHaveLength(values.length);
    for (const q of ['select absent from m', 'select count(absent) from m'])
      expect(await rowsOf(client, db, q)).toEqual([]);
  });

  test('a shortened metric is kept by its whole name', async () => {
    await write(client, 'names', [{ __name__: LONG_METRIC }, { [LONG_NAME]: 'File' }]);
    const { error } = await client.influx('names', `drop series where _name != '${LONG_METRIC}'`);
    expect(error).toContain('use that instead of _name');
    expect(await samplesOf('names', "where __name__ = 'm'")).toEqual([1]);
    await rowsOf(client, 'names', `drop series where __name__ != '${LONG_METRIC}'`);
    expect(await samplesOf('names')).toEqual([0]);
  });
});

test('label_value reads only an object of strings', async () => {
  const client = new ProtocolClient(await startDnode({ sqlDialect: 3 }));
  const texts = ['{"a":"1"}', '{ "\\\\u0061": "é" }', '{"b":"a"}', '{"a":1}', '["a"', ''];
  const items = [...texts.map((text) => `'${text}'`), 'null'].map(
    (one) => `label_value(${one}, 'a')`,
  );
  expect(await client.sql(`select ${items.join()}`)).toEqual([
    ['1', 'é', null, null, null, null, null],
  ]);
});

test('label_value is not stored while a dnode may lack it', async () => {
  const dnode = await startDnode({ sqlDialect: 3, maxFeatureLevel: 40 });
  await new ProtocolClient(dnode).sql(
    'create database d',
    'create table d.t (ts timestamp, s varchar(20))',
  );
  const { desc } = await dnode.sql("create view d.v as select label_value(s, 'a') as a from d.t");
  expect(desc).toContain('the cluster is not upgraded yet');
});
