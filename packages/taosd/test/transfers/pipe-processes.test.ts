/** What pipes need real processes for: HTTP workers, TLS files and memory limits. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { WITH_POSTGRES, objectsOf, sql, writeCertificate } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { expectNoLogin, inflowToken } from '../../../pipes/test/inflow-token.ts';
import { METERS, T, filler, range, rows } from '../../../pipes/test/meters.ts';
import {
  fails,
  has,
  pipeToken,
  restPortOf,
  run,
  targets,
} from '../../../pipes/test/pipe-harness.ts';
import { startTaosd, type Taosd } from '../harness.ts';

const folder = mkdtempSync(`${tmpdir()}/tdnode-pipes-`);
const certificate = writeCertificate(`${folder}/centre`);
let centre: Taosd;
let token: string;

beforeAll(async () => {
  centre = await startTaosd({ ...certificate, httpWorkers: 2 });
  token = await pipeToken(centre);
});

afterAll(async () => {
  await centre.dispose();
  rmSync(folder, { recursive: true });
});

test('a pipe copies, checks and repairs through HTTP workers, over TLS that it trusts', async () => {
  const secure = `https://localhost:${restPortOf(centre)}`;
  const plant = await startTaosd({
    httpWorkers: 2,
    ...targets(
      `centre ${secure} token=${token} ca=${certificate.tlsCa}`,
      `untrusted ${secure} token=${token}`,
    ),
  });
  onTestFinished(() => plant.dispose());
  for (const server of [plant, centre]) await sql(server, 'create database tls');
  await run(plant, 'tls', `create table m ${METERS}`, rows('a', range(3)));
  for (const to of ['centre', 'untrusted'])
    await sql(plant, `create pipe ${to} from database tls to ${to} with deletes`);
  await fails(plant, 'untrusted', 'CERT');
  await has(centre, 'select v from tls.m', [[0], [1], [2]]);
  await run(plant, 'tls', `delete from a where ts = ${T}`, rows('b', [3]));
  await has(centre, 'select v from tls.m order by ts', [[1], [2], [3]]);
  await run(centre, 'tls', rows('a', [9]));
  // Concurrent requests reach both threads.
  const checks = await Promise.all(range(4).map(() => objectsOf(plant, 'check pipe centre')));
  for (const check of checks) expect(check).toMatchObject([{ status: 'superset', extra_rows: 1 }]);
  expect(await objectsOf(plant, 'repair pipe centre with deletes')).toMatchObject([
    { status: 'equal' },
  ]);
  const shown = JSON.stringify(await sql(plant, 'show pipes'));
  expect(shown + (await plant.finalLog())).not.toContain(token.slice(0, -4));
});

test('a table that is too wide for its memory is stopped alone, until there is more', async () => {
  const small = await startTaosd({
    memoryLimit: 256,
    userMemoryLimit: 32,
    ...targets(`centre ${centre.rest} token=${token}`),
  });
  onTestFinished(() => small.dispose());
  for (const server of [small, centre]) await sql(server, 'create database wide');
  await run(
    small,
    'wide',
    ...filler(70, 60),
    `create table m ${METERS}`,
    rows('a', [0]),
    'flush database wide',
    'create pipe p from database wide to centre',
  );
  await fails(small, 'p', 'filler is stopped: there is not enough memory', 'degraded');
  await run(small, 'wide', rows('a', [1]));
  await has(centre, 'select count(*) from wide.m', [[2]]);
  small.change({ memoryLimit: 2048, userMemoryLimit: 0 });
  await small.stop();
  await small.start();
  await has(centre, 'select count(*) from wide.filler', [[4200]]);
});

test('no HTTP worker takes the token of an inflow for a login', async () => {
  const server = await startTaosd({ ...WITH_POSTGRES, httpWorkers: 2 });
  onTestFinished(() => server.dispose());
  await expectNoLogin(server, await inflowToken(server));
});
