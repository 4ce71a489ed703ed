/** Real processes renew their certificates on every port without a restart. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { reservePorts } from '@tdnode/launch';
import { until, writeCertificate, sql } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { newLogDir, waitForLog } from '../logs.ts';
import { startTool } from '../run-tool.ts';

let dir = '';
let stem = '';
beforeEach(() => {
  dir = fs.mkdtempSync(path.join(tmpdir(), 'tdnode-reload-'));
  stem = path.join(dir, 'host');
});
afterEach(() => fs.rmSync(dir, { recursive: true }));

function onDisk(): X509Certificate {
  return new X509Certificate(fs.readFileSync(`${stem}.pem`));
}

async function handshake(port: number): Promise<TLSSocket> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  return socket;
}

/** The distinct serial numbers that connections are shown. They stay open together, so that they spread over the HTTP workers. */
async function serialsOn(...ports: number[]): Promise<string[]> {
  const sockets = await Promise.all(
    ports.flatMap((port) => Array.from({ length: 6 }, () => handshake(port))),
  );
  const serials = new Set(sockets.map((socket) => socket.getPeerCertificate().serialNumber));
  for (const socket of sockets) socket.destroy();
  return [...serials];
}

test('dnodes notice new files on all ports and threads, trust the new authority, and survive bad files and SIGHUP', async () => {
  const cluster = new TestCluster({ ...writeCertificate(stem), httpWorkers: 2 });
  onTestFinished(() => cluster.dispose());
  const [a, b] = [await cluster.join(), await cluster.join()];
  await sql(a, 'create database d replica 2 quorum 2');
  await sql(a, 'create table d.t (ts timestamp, v int)');
  const metrics = async (): Promise<string> => (await fetch(`${a.rest}/metrics`)).text();
  await until(async () => {
    const held = await Promise.all([handshake(a.port + 11), handshake(a.port + 11)]);
    const isWorkerServing = /tdnode_http_worker_connections\{worker="1"\} [1-9]/.test(
      await metrics(),
    );
    for (const socket of held) socket.destroy();
    return isWorkerServing;
  });
  const ports = [a.port, a.port + 10, a.port + 11];
  expect(await serialsOn(...ports)).toEqual([onDisk().serialNumber]);

  writeCertificate(stem, { days: 90 });
  const { serialNumber, validTo } = onDisk();
  await until(async () => (await serialsOn(...ports)).join() === serialNumber);
  expect(await metrics()).toContain(
    `tdnode_tls_certificate_expiry_timestamp_seconds{parameter="tlsCert"} ${Date.parse(validTo) / 1000}`,
  );

  await b.stop();
  await b.start(); // it trusts only the new certificate, and the running dnode must trust it in turn
  await cluster.untilReady(b);
  await until(async () => (await a.sql('insert into d.t values (now - 1s, 1)')).status === 'succ');
  await sql(a, 'alter dnode 2 debugFlag 131'); // an RPC from the dnode that was not restarted

  fs.writeFileSync(`${stem}.pem`, 'not a certificate');
  process.kill(a.pid, 'SIGHUP');
  await waitForLog(a, 'certificate reload requested: failed');
  await waitForLog(a, `the previous ones stay in use: tlsCert ${stem}.pem holds no certificate`);
  expect(await serialsOn(...ports)).toEqual([serialNumber]);
  expect(await a.stop()).toBe(0);
});

test('tarbitrator reloads on SIGHUP and keeps running', async () => {
  const { port, release } = await reservePorts();
  onTestFinished(release);
  const settings = {
    ...writeCertificate(stem),
    fqdn: 'localhost',
    clusterSecret: 'a-secret-for-this-test-only',
  };
  fs.writeFileSync(
    `${dir}/taos.cfg`,
    Object.entries(settings)
      .map((line) => line.join(' '))
      .join('\n'),
  );
  const logDir = newLogDir('arbitrator');
  const { child, result } = startTool(
    'tarbitrator',
    ['-c', dir, '-p', String(port), '-D', `${dir}/data`, '-g', logDir],
    dir,
  );
  onTestFinished(() => void child.kill('SIGKILL'));

  await waitForLog({ logDir }, 'listening on port');
  writeCertificate(stem);
  child.kill('SIGHUP');
  await waitForLog({ logDir }, 'certificate reload requested');
  expect(await serialsOn(port)).toEqual([onDisk().serialNumber]);
  child.kill('SIGTERM');
  expect((await result).status).toBe(0);
});
