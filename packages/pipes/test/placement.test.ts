import { reservePorts } from '@tdnode/launch';
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { endPoint, sql, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { createTransfers, listed, remotesAt } from './unreachable-transfers.ts';

test('sources and pipes are spread over the dnodes, controlled from any, and move when one dies', async () => {
  const unused = await reservePorts();
  onTestFinished(() => unused.release());
  const settings = { ...remotesAt(unused.port), numOfMnodes: 1, stream: 0 };
  const cluster = await startCluster({ settings });
  const { first } = cluster;
  await createTransfers(first, 6);
  const second = await cluster.join({ role: 1 });
  const untilFailingOn = (...dnodes: LocalDnode[]) =>
    until(async () => {
      const found = (await listed(first)).map((row) => row.slice(2, 4).join(' '));
      expect(new Set(found)).toEqual(new Set(dnodes.map((one) => `failing ${endPoint(one)}`)));
    });
  await untilFailingOn(first, second);
  const name = String(
    (await sql(first, 'show pipes')).find((row) => row[3] === endPoint(second))![0],
  );
  const metric = (status: string) => `tdnode_pipe_status{db="d",pipe="${name}",status="${status}"}`;
  await sql(first, `pause pipe ${name}`);
  await until(async () => (await second.metrics())[metric('paused')] === 1);
  await until(async () =>
    expect(Object.keys(await first.metrics()).join()).not.toContain(`pipe="${name}"`),
  );
  await sql(second, `resume pipe ${name}`);
  await until(async () => (await second.metrics())[metric('failing')] === 1);
  await second.kill();
  await untilFailingOn(first);
  const shown = JSON.stringify([await listed(first), await sql(first, 'show variables')]);
  await first.stop();
  const log = first.log.text;
  expect(log).toContain(`: pause pipe ${name}`);
  expect(log).toContain('source t0 failed and is retried');
  expect(shown + log).not.toContain('s3cret');
});
