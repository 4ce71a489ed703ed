/**
 * Authentication on every port of a dnode and an arbitrator. Unauthenticated clients get nothing. A
 * peer with another secret or from another cluster is refused, and both sides log why. With TLS,
 * all traffic between dnodes is encrypted and plaintext peers are refused.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { reservePorts } from '@tdnode/launch';
import { until, writeCertificate, endPoint, sql, expectEqualReplicas } from '@tdnode/testkit';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { type Taosd } from '../harness.ts';
import { newLogDir, waitForLog } from '../logs.ts';

const here = path.dirname(fileURLToPath(import.meta.url));
const arbitratorProgram = path.resolve(here, '../../../tarbitrator/bin/tarbitrator.mjs');
const TRANSPORT_OFFSET = 10;

/**
 * Sends bytes to a port and resolves with the first line of the response, or '' if the connection
 * closes without one.
 */
function firstLine(port: number, text: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let answer = '';
    const socket = connect(port, '127.0.0.1', () => socket.write(text));
    socket.on('data', (chunk) => (answer += chunk.toString('latin1')));
    socket.on('error', reject);
    socket.on('close', () => resolve(answer.split('\r\n')[0]!));
  });
}

function upgrade(port: number, headers = ''): Promise<string> {
  const fixed = `host: localhost:${port}\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n`;
  return firstLine(port, `GET /sync?from=2&to=1 HTTP/1.1\r\n${fixed}${headers}\r\n`);
}

/** Returns the headers of a forger that knows everything but the secret. */
function forged(from: string, to: string): Record<string, string> {
  return {
    'x-td-protocol': '1',
    'x-td-to': to,
    'x-td-from': from,
    'x-td-cluster': '',
    'x-td-time': String(Date.now()),
    'x-td-signer': 'f'.repeat(24),
    'x-td-seq': '1',
    'x-td-body': 'a'.repeat(64),
    'x-td-mac': 'b'.repeat(64),
  };
}

describe('every port requires authentication', () => {
  let cluster = new TestCluster();
  beforeAll(async () => {
    cluster = new TestCluster();
    await cluster.join();
    await cluster.join();
    await waitForLog(cluster.first, 'replication server listening');
  });
  afterAll(() => cluster.dispose());

  const calls = [
    'dnode.ping',
    'dnode.dropVnode',
    'dnode.kill',
    'mnode.status',
    'mnode.execute',
    'mnode.authenticate',
    'mnode.changes',
    'vnode.write',
    'vnode.query',
    'vnode.query/36',
    'image.purge/36',
  ];

  test.each(calls)('serverPort refuses %s with a missing or wrong signature', async (call) => {
    const url = `http://127.0.0.1:${cluster.first.port}/rpc/${call}`;
    const protocol = await protocolVersionOf(cluster.first);
    for (const headers of [
      { 'x-td-protocol': protocol },
      { ...forged('localhost:1', endPoint(cluster.first)), 'x-td-protocol': protocol },
    ]) {
      const answer = await fetch(url, { method: 'POST', headers, body: 'anything' });
      expect(answer.status).toBe(401);
    }
  });

  test('serverPort requires a password from the shell', async () => {
    for (const name of ['sql', 'sql/hello']) {
      const url = `http://127.0.0.1:${cluster.first.port}/rpc/${name}`;
      const answer = await fetch(url, { method: 'POST', body: 'anything' });
      expect(answer.status, name).toBe(401);
    }
  });

  test('the replication port refuses unauthenticated peers', async () => {
    const { port } = cluster.first;
    expect(await upgrade(port + TRANSPORT_OFFSET)).toBe('HTTP/1.1 403 Forbidden');
    const headers = Object.entries(forged('localhost:1', `localhost:${port + TRANSPORT_OFFSET}`));
    const lines = headers.map(([name, value]) => `${name}: ${value}\r\n`).join('');
    expect(await upgrade(port + TRANSPORT_OFFSET, lines)).toBe('HTTP/1.1 403 Forbidden');
    await waitForLog(cluster.first, 'a replication connection from');
  });

  test('REST requires a user and a password', async () => {
    for (const authorization of [undefined, `Basic ${btoa('root:wrong')}`]) {
      const headers = authorization === undefined ? {} : { authorization };
      const url = `${cluster.first.rest}/rest/sql`;
      const answer = await fetch(url, { method: 'POST', headers, body: 'show databases' });
      expect(((await answer.json()) as { status: string }).status).toBe('error');
    }
  });

  test('an arbitrator refuses unauthenticated peers', async () => {
    const dir = mkdtempSync(path.join(tmpdir(), 'tdnode-arb-'));
    const ports = await reservePorts();
    writeFileSync(path.join(dir, 'taos.cfg'), 'fqdn localhost\nclusterSecret s\n');
    const words = [
      '-p',
      String(ports.port),
      '-g',
      newLogDir('arbitrator'),
      '-D',
      `${dir}/votes`,
      '-c',
      dir,
    ];
    const arbitrator: ChildProcess = spawn(process.execPath, [arbitratorProgram, ...words]);
    try {
      await until(async () => (await upgrade(ports.port).catch(() => '')) !== '');
      expect(await upgrade(ports.port)).toBe('HTTP/1.1 403 Forbidden');
    } finally {
      arbitrator.kill('SIGKILL');
      ports.release();
      rmSync(dir, { recursive: true });
    }
  });
});

/** Returns a dnode's protocol version, which it reports to a client that sends another. */
async function protocolVersionOf({ port }: Taosd): Promise<string> {
  const headers = { 'x-td-protocol': 'none' };
  const url = `http://127.0.0.1:${port}/rpc/dnode.ping`;
  const answer = await (await fetch(url, { method: 'POST', headers, body: '' })).text();
  return /this one (\d+)/.exec(answer)![1]!;
}

describe('dnodes of another cluster', () => {
  let cluster = new TestCluster();
  let other = new TestCluster();
  afterEach(async () => {
    await cluster.dispose();
    await other.dispose();
  });

  test('a dnode that founded its own cluster is reported, with the remedy, by show dnodes and both logs', async () => {
    cluster = new TestCluster();
    await cluster.join();
    other = new TestCluster();
    const outsider = await other.join();
    await sql(cluster.first, `create dnode '${endPoint(outsider)}'`);
    await until(async () => (await cluster.stateOf(outsider))?.reason === 'clusterId not match');
    const [own, foreign] = await Promise.all([clusterId(cluster.first), clusterId(outsider)]);
    const message = `${endPoint(outsider)} belongs to cluster ${foreign}, this one is ${own}`;
    await waitForLog(cluster.first, message);
    await waitForLog(cluster.first, 'set its firstEp to a dnode of this one');
    await waitForLog(outsider, `cluster ${own} contacted this dnode`);
    expect(await sql(outsider, 'show dnodes')).toHaveLength(1);
  });

  test('a dnode with data of another cluster is not admitted', async () => {
    other = new TestCluster();
    await other.join();
    const outsider = await other.join();
    cluster = new TestCluster();
    await cluster.join();
    await other.first.stop('SIGKILL');
    await outsider.stop();
    outsider.change({ firstEp: endPoint(cluster.first) });
    await sql(cluster.first, `create dnode '${endPoint(outsider)}'`);
    outsider.launch();
    await until(async () => (await cluster.stateOf(outsider))?.reason === 'clusterId not match');
    await waitForLog(cluster.first, 'belongs to cluster');
    const own = `this dnode to cluster ${await clusterId(cluster.first)}`;
    await waitForLog(outsider, own);
  });
});

async function clusterId(dnode: Taosd): Promise<string> {
  const file = path.join(dnode.dataDir, 'dnode/dnodeCfg.json');
  return (JSON.parse(readFileSync(file, 'utf8')) as { clusterId: string }).clusterId;
}

describe('TLS', () => {
  const dir = mkdtempSync(path.join(tmpdir(), 'tdnode-tls-'));
  let cluster = new TestCluster();
  afterEach(() => cluster.dispose());
  afterAll(() => rmSync(dir, { recursive: true }));

  const certificate = (name: string) => writeCertificate(path.join(dir, name));

  test('three dnodes write, read and replicate over TLS; plaintext peers are refused and logged', async () => {
    cluster = new TestCluster(certificate('a'));
    for (let i = 0; i < 3; i++) await cluster.join();
    const { first, dnodes } = cluster;
    await sql(first, 'create database d replica 3 quorum 2');
    await sql(first, 'create table d.s (ts timestamp, v int) tags (g int)');
    for (let t = 0; t < 6; t++)
      await sql(dnodes[t % 3]!, `insert into d.t${t} using d.s tags (${t}) values (now, ${t})`);
    for (const dnode of dnodes)
      expect(await sql(dnode, 'select count(*), sum(v) from d.s')).toEqual([[6, 15]]);
    expect(await firstLine(first.port, 'POST /rpc/dnode.ping HTTP/1.1\r\n\r\n')).toBe('');
    const rest = `https://localhost:${first.port + 11}/rest/sql`;
    const words = ['-sS', '--cacert', path.join(dir, 'a.pem'), '-u', 'root:taosdata', '-d'];
    const curl = spawnSync('curl', [...words, 'select count(*) from d.s', rest]);
    expect(`${String(curl.stdout)}${String(curl.stderr)}`).toContain('"data":[[6]]');

    const plain = await cluster.add({ tlsCert: '', tlsKey: '', tlsCa: '' });
    await sql(first, `create dnode '${endPoint(plain)}'`);
    plain.launch();
    await waitForLog(first, 'it does not use TLS: set tlsCert');
    await waitForLog(plain, 'has not joined a cluster and is not serving');
    await waitForLog(plain, 'it uses TLS, and this dnode does not');
    expect((await cluster.stateOf(plain))?.status).toBe('offline');

    const outsider = await cluster.add(certificate('b'));
    await sql(first, `create dnode '${endPoint(outsider)}'`);
    outsider.launch();
    await waitForLog(outsider, 'is not accepted');
    expect((await cluster.stateOf(outsider))?.status).toBe('offline');
    await expectEqualReplicas(first, 'd');
  });

  test('incomplete settings and missing files fail the start with a one-line error', async () => {
    const { tlsCert, tlsKey } = certificate('c');
    const { tlsKey: otherKey } = certificate('d');
    cluster = new TestCluster();
    for (const [settings, message] of [
      [{ tlsCert: tlsCert! }, 'tlsCert and tlsKey go together'],
      [{ tlsCert: path.join(dir, 'nothing.pem'), tlsKey: tlsKey! }, 'nothing.pem cannot be read'],
      [{ tlsCert: tlsKey!, tlsKey: tlsKey! }, 'holds no certificate'],
      [{ tlsCert: tlsCert!, tlsKey: tlsCert! }, 'holds no private key'],
      [{ tlsCert: tlsCert!, tlsKey: otherKey! }, 'is not the key of the certificate'],
    ] as const) {
      const dnode = await cluster.add(settings);
      dnode.launch();
      expect(await dnode.ended()).toBe(1);
      expect(dnode.output).toContain(message);
      expect(dnode.output).not.toContain('    at ');
    }
  });
});

test('the test port guard reserves a block for one process', async () => {
  const block = await reservePorts();
  const server = createServer();
  const failed = new Promise((resolve) => server.once('error', resolve));
  server.listen(block.port + 15);
  expect(await failed).toMatchObject({ code: 'EADDRINUSE' });
  block.release();
});
