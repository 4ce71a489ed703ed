/** Remote read of many metrics, through a dnode that has only some of the vgroups. */
import { startCluster } from '@tdnode/testcluster';
import { expect, test } from 'vitest';
import { ProtocolClient, STALE } from './protocol-client.ts';

const MS = 1_700_000_000_000;
/** The same tag id is `job` in some metrics, and `host` or `disk` in others. */
const LABELS = [{ job: 'a' }, { host: 'a' }, { host: 'é', job: 'a' }, { disk: 'a', job: 'b' }, {}];
const series = Array.from({ length: 36 }, (_, i) => ({
  labels: { __name__: `m${i % 24}`, ...LABELS[i % 5] } as Record<string, string>,
  values:
    i === 0 ? Array.from({ length: 10_000 }, (_value, at) => at) : [i, i % 7 ? 0.5 : NaN, STALE],
}));
const SELECTORS = [
  ['job', '=', 'a', /^a$/],
  ['job', '=', '', /^$/],
  ['job', '!=', 'a', /^b?$/],
  ['host', '=~', 'é|', /^é?$/],
  ['host', '!~', 'a|', /^é$/],
  ['__name__', '=~', 'm1.*', /^m1/],
] as const;

test('all metrics are read in one query', async () => {
  const placement = { minTablesPerVnode: 10, tableIncStepPerVnode: 10, maxVgroupsPerDb: 3 };
  const { first } = await startCluster({ dnodes: 2, settings: placement });
  const client = new ProtocolClient(first);
  const metric = async (pattern: RegExp) =>
    Number(pattern.exec(await (await fetch(`${first.rest}/metrics`)).text())?.[1] ?? 0);
  const selects = () => metric(/^tdnode_statements_total\{kind="select"[^ ]* (\d+)/m);
  const written = series.map(({ labels, values }) => ({
    labels,
    samples: values.map((value, at) => [value, MS + at] as const),
  }));
  for (const db of ['ms', 'ns']) {
    await client.sql(`create database ${db} precision '${db}'`);
    expect((await client.remoteWrite(db, 1, ...written)).status).toBe(204);
    if (db === 'ms') await client.sql('flush database ms');
    const before = await selects();
    for (const [name, operator, value, wanted] of SELECTORS)
      expect(new Set(await client.remoteRead(db, [name, operator, value]))).toEqual(
        new Set(series.filter(({ labels }) => wanted.test(labels[name] ?? ''))),
      );
    expect((await selects()) - before).toBe(SELECTORS.length);
  }

  await client.sql("create user u pass 'p'", 'grant write on ms.* to u');
  const writer = new ProtocolClient(first, 'u:p');
  expect(await writer.remoteRead('ms', ['__name__', '=', 'm1'])).toBe(403);
});
