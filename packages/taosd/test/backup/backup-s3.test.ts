/** Backups to a real S3 server. */
import { randomBytes } from 'node:crypto';
import { until, refusal, sql, skipUnless, contentsOf, createMeters } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { S3Store } from '../../../backup-store/src/s3-store.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { BUCKET, S3Server, credentials, hasWeed } from './s3-server.ts';

let server: S3Server | undefined;
let s3: S3Server;
beforeAll(async () => {
  if (hasWeed) await (s3 = server = new S3Server()).start();
});
afterAll(() => server?.dispose());
beforeEach((context) => {
  skipUnless(context, hasWeed, "needs SeaweedFS's weed");
  s3.fault = () => undefined;
  s3.requests.length = 0;
});

async function dnodeWith(prefix: string, settings = {}): Promise<Taosd> {
  const dnode = await startTaosd({
    backupTarget: `s3://${BUCKET}/${prefix}`,
    backupS3Endpoint: s3.endpoint,
    backupS3AccessKey: credentials.accessKeyId,
    backupS3SecretKey: credentials.secretAccessKey,
    ...settings,
  });
  onTestFinished(() => dnode.dispose());
  return dnode;
}

test('a listing includes all pages, and missing objects and ranges are distinguished from errors', async () => {
  const { signal } = new AbortController();
  const store = new S3Store({
    bucket: BUCKET,
    prefix: 'pages/',
    endpoint: s3.endpoint,
    region: 'us-east-1',
    credentials,
    pageSize: 4,
  });
  const objects = Array.from({ length: 10 }, (_, size) => ({ key: `a/%e6%b8%a9/${size}`, size }));
  for (const { key, size } of objects)
    await store.put(key, size, [new Uint8Array(size).fill(size)], signal);
  expect(await store.list('a/', signal)).toEqual(objects);
  expect(s3.requests.filter((request) => request.includes('continuation-token'))).toHaveLength(2);
  expect(await store.get(objects[9]!.key, signal, { offset: 7, length: 2 })).toEqual(
    Uint8Array.of(9, 9),
  );
  expect(await store.get(objects[1]!.key, signal, { offset: 7, length: 2 })).toHaveLength(0);
  await store.remove(
    objects.map(({ key }) => key),
    signal,
  );
  expect(await store.get(objects[9]!.key, signal)).toBeUndefined();
  expect(await store.list('a/', signal)).toEqual([]);
});

test('a large file round-trips as a multipart upload while some requests fail', async () => {
  const dnode = await dnodeWith('parts');
  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.t (ts timestamp, text binary(8000))');
  const start = Date.now() - 86_400_000;
  for (let i = 0; i < 2400; i += 100) {
    const rows = Array.from(
      { length: 100 },
      (_, k) => `(${start + i + k}, '${randomBytes(6000).toString('base64')}')`,
    );
    await sql(dnode, `insert into d.t values ${rows.join('')}`);
  }
  await sql(dnode, 'compact database d');
  const seen = new Set<string>();
  const faults = [500, 503, 'reset'] as const;
  s3.fault = (request) => (seen.has(request) ? undefined : faults[seen.add(request).size % 3]);
  await sql(dnode, 'backup database d');
  expect(s3.requests.join()).toContain('partNumber=2');
  const other = await dnodeWith('parts');
  await sql(other, 'restore database d');
  expect(await contentsOf(other, 'd')).toEqual(await contentsOf(dnode, 'd'));
});

test('an outage fails the backup and delays the archive, but stops no write and loses none', async () => {
  const dnode = await dnodeWith('outage', { backupWal: 1, backupWalInterval: 1 });
  await sql(dnode, 'create database d');
  await createMeters(dnode, 'd', 2);
  await sql(dnode, 'backup database d');
  s3.fault = () => 403;
  await sql(dnode, 'insert into d.t0 values (now, 1)');
  expect(await refusal(dnode, 'backup database d')).toContain('backup target');
  await waitForLog(dnode, 'the WAL of d is not archived');
  await sql(dnode, 'insert into d.t1 values (now, 2)');
  await sql(dnode, 'flush database d');
  s3.fault = () => undefined;
  const end = new Date().toISOString();
  const other = await dnodeWith('outage');
  await until(async () => (await other.sql(`restore database d until '${end}'`)).status === 'succ');
  expect(await contentsOf(other, 'd')).toEqual(await contentsOf(dnode, 'd'));
});

test('kill job ends a backup whose target does not respond', async () => {
  s3.fault = () => 'stall';
  const dnode = await dnodeWith('stall');
  await sql(dnode, 'create database d');
  const id = String((await sql(dnode, 'backup database d async'))[0]![0]);
  await sql(dnode, `kill job ${id}`);
  await until(async () =>
    expect((await sql(dnode, `show jobs ${id}`))[0]!.at(-1)).toBe('the job was killed'),
  );
});

test('wrong keys give a clear error, and no key or address is shown or logged', async () => {
  const dnode = await dnodeWith('keys', { backupS3SecretKey: 'not-the-secret' });
  await sql(dnode, 'create database d');
  const error = await refusal(dnode, 'backup database d');
  expect(error).toContain('SignatureDoesNotMatch');
  await waitForLog(dnode, 'SignatureDoesNotMatch');
  const variables = JSON.stringify(await sql(dnode, 'show variables'));
  const shown = error + variables + (await dnode.finalLog()) + dnode.output;
  for (const secret of ['not-the-secret', credentials.accessKeyId, s3.endpoint])
    expect(shown).not.toContain(secret);
});
