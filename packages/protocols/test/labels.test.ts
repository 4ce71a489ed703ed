/** Remote write and OTLP keep every label that Prometheus keeps, and remote read returns it unchanged. */
import { startDnode } from '@tdnode/testcluster';
import { beforeAll, expect, test } from 'vitest';
import { ProtocolClient, type Reply } from './protocol-client.ts';

type Labels = Readonly<Record<string, string>>;

const MS = 1_700_000_000_000;
const LONG_NAME = 'container_label_annotation_io_kubernetes_container_terminationMessagePolicy';
const many = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
const labelled = (count: number, prefix: string, value = 'v'): Labels =>
  Object.fromEntries(many(count, (i) => [`${prefix}${i}`, value]));

let dnode: Awaited<ReturnType<typeof startDnode>>;
let client: ProtocolClient;
let databases = 0;

beforeAll(async () => {
  dnode = await startDnode({ sqlDialect: 3 });
  client = new ProtocolClient(dnode);
});

function send(db: string, all: readonly Labels[], value = 1, version: 1 | 2 = 1): Promise<Reply> {
  const series = all.map((labels) => ({
    labels: { __name__: 'm', ...labels },
    samples: [[value, MS + value] as const],
  }));
  return client.remoteWrite(db, version, ...series);
}

async function write(...request: Parameters<typeof send>): Promise<void> {
  const { status, text } = await send(...request);
  expect(status, text).toBe(204);
}

async function expectRead(
  db: string,
  matcher: readonly [string, string, string],
  all: readonly Labels[],
  values = [1],
): Promise<void> {
  const wanted = all.map((labels) => ({ labels: { __name__: 'm', ...labels }, values }));
  expect(new Set((await client.remoteRead(db, matcher)) as unknown[])).toEqual(new Set(wanted));
}

const KINDS: Readonly<Record<string, readonly Labels[]>> = {
  'long names': [
    { [LONG_NAME]: 'File', a: 'x' },
    { [LONG_NAME]: 'Log', a: 'x' },
    { a: 'x' },
    { ['é'.repeat(500)]: '"\\\n' },
  ],
  'names that are long only with ::tag': [{ value: 'a', [`${'n'.repeat(56)}::tag`]: 'b' }],
  'odd names': [
    { 'a\tb': '1', _more_labels: '{"x":"y"}', ['__proto__']: '2', 10: '3', [LONG_NAME]: '4' },
  ],
  'wide values': [{ q: 'short' }, { q: 'x'.repeat(4001) }, { q: '語'.repeat(20_000) }],
  'many wide values, one at a time': many(20, (i) => ({
    [`q${i}`]: 'x'.repeat(3900),
    job: 'j'.repeat(i * 30 + 1),
  })),
  'more names than tags': many(35, (i) => labelled(4, `l${i}_`)),
  'a series with 300 labels': [labelled(300, 'l'), labelled(300, 'l', 'w')],
  'long names of metrics': ['a', 'b', 'é'].map((end) => ({
    __name__: 'm'.repeat(158) + end.repeat(90),
    job: 'j',
  })),
};

test.each(Object.entries(KINDS))(
  '%s come back, and each series keeps its one table',
  async (_kind, all) => {
    const db = `d${++databases}`;
    const half = all.length >> 1;
    await write(db, all.slice(0, half));
    await write(db, all.slice(half));
    // In another order, the labels are not in the cache of series.
    const reversed = all.map((labels) => Object.fromEntries(Object.entries(labels).reverse()));
    await write(db, reversed.toReversed(), 2, 2);
    await expectRead(db, ['__name__', '=~', 'm.*'], all, [1, 2]);
    expect(await client.sql(`show ${db}.tables`)).toHaveLength(all.length);
    for (const [name, value] of [all[0]!, all.at(-1)!].map((labels) =>
      Object.entries(labels).at(-1)!,
    )) {
      await expectRead(
        db,
        [name, '=', value],
        all.filter((one) => one[name] === value),
        [1, 2],
      );
      await expectRead(
        db,
        [name, '!=', value],
        all.filter((one) => one[name] !== value),
        [1, 2],
      );
    }
  },
);

test('a long name of a metric is matched as it was sent', async () => {
  const [first, second] = KINDS['long names of metrics']!;
  await write('long', [first!, second!]);
  await expectRead('long', ['__name__', '=', first!['__name__']!], [first!]);
  await expectRead('long', ['__name__', '=~', '.*b{90}'], [second!]);
});

test('a wide value takes no room from the other labels, and SQL sees the rest as JSON', async () => {
  await write('wide', [{ statement: 'x'.repeat(3950) }]);
  await write('wide', [{ client: 'c'.repeat(200), [LONG_NAME]: 'File' }]);
  expect(
    await client.sql('select length(client), _more_labels from wide.m where statement is null'),
  ).toEqual([[expect.any(Number), `{"${LONG_NAME}":"File"}`]]);
});

test('requests that fill the tags at the same time lose nothing', async () => {
  await write('race', [{ a: '0' }]);
  const requests = many(4, (i) => [labelled(50, `r${i}_`)]);
  const replies = await Promise.all(requests.map((all) => send('race', all)));
  // A write may give up while the others change its supertable. Its sender then repeats it.
  for (const [i, { status }] of replies.entries())
    if (status === 503) await write('race', requests[i]!);
  await expectRead('race', ['a', '=', ''], requests.flat());
});

test('a series stays one after a dropped tag has made room for its label', async () => {
  const late = { ...labelled(1, 'l'), late: 'x' };
  await write('room', [labelled(128, 'l'), late]);
  await client.sql('alter stable room.m drop tag l127');
  await write('room', [late], 2);
  await expectRead('room', ['late', '=', 'x'], [late], [1, 2]);
});

test('a supertable with all its tags can be recreated from its definition, and outlasts a restart', async () => {
  const all = [labelled(130, 'l', 'v'.repeat(40))];
  await write('full', all);
  const [[, definition]] = (await client.sql('show create stable `full`.m')) as [[string, string]];
  await client.sql('create database copied');
  const { status, text } = await client.post('/rest/sql/copied', definition);
  expect(status, text).toBe(200);
  await dnode.stop();
  await dnode.start();
  await expectRead('full', ['l99', '!=', ''], all);
});

test('a lock refuses a long name by that name, and a value that SQL has set is a label', async () => {
  await write('locked', [{ a: 'x' }]);
  await client.sql('alter stable locked.m schema_lock 1');
  const series = { labels: { __name__: 'm', [LONG_NAME]: 'File' }, samples: [[1, MS] as const] };
  expect(await client.remoteWrite('locked', 1, series)).toMatchObject({
    status: 400,
    text: expect.stringContaining(`tag "${LONG_NAME}" is unknown`),
  });
  await client.sql(
    'alter stable locked.m add tag _more_labels varchar(65000)',
    "update locked.m set _more_labels = '[1' where true",
  );
  await write('locked', [{ [LONG_NAME]: 'File' }]);
  await expectRead(
    'locked',
    ['__name__', '=', 'm'],
    [{ a: 'x', _more_labels: '[1' }, { [LONG_NAME]: 'File' }],
  );
});

test('labels that exceed the overflow are refused with their size', async () => {
  const series = { labels: { __name__: 'm', q: '"'.repeat(40_000) }, samples: [[1, MS] as const] };
  expect(await client.remoteWrite('huge', 1, series)).toMatchObject({
    status: 400,
    text: expect.stringContaining('take 80008 bytes as JSON, and 65000 are allowed'),
  });
});

test("OTLP's attributes are kept alike", async () => {
  const labels = { ...labelled(200, 'l'), [LONG_NAME]: 'File', time: 'noon', q: 'x'.repeat(5000) };
  const attributes = Object.entries(labels).map(([key, stringValue]) => ({
    key,
    value: { stringValue },
  }));
  const dataPoints = [{ timeUnixNano: `${MS}000000`, asDouble: 1, attributes }];
  const request = {
    resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 'm', gauge: { dataPoints } }] }] }],
  };
  const { text } = await client.post('/otlp/otel/v1/metrics', JSON.stringify(request), {
    'content-type': 'application/json',
  });
  expect(text).toBe('{}');
  await expectRead('otel', ['time', '=', 'noon'], [labels]);
});
