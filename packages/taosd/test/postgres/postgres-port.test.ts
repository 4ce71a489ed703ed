/** `postgresPort` of a real process: the built libraries, certificate files and signals. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { until, writeCertificate, WITH_POSTGRES } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { runCopy } from '../../../postgres/test/copy.ts';
import { SSL_REQUEST, logIn, outcome, responseTo } from '../../../postgres/test/logins.ts';
import { newTaosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { taosd } from '../shared-server.ts';

test('a select reads what an insert and a copy have written', async () => {
  const { client } = await logIn(taosd, 'root', 'taosdata');
  await client.query(
    'create database pg_port keep 36500; create table pg_port.t (ts timestamp, v int)',
  );
  await client.query("insert into pg_port.t values ('2024-01-01', $1)", [1]);
  await runCopy(client, 'copy pg_port.t from stdin csv', '2024-01-02,2\n');
  expect((await client.query('select v from pg_port.t')).rows).toEqual([{ v: 1 }, { v: 2 }]);
});

test('a new server with required TLS, from its first login to its shutdown', async () => {
  const server = await newTaosd({ ...WITH_POSTGRES, postgresTls: 'require' });
  onTestFinished(() => server.dispose());
  const stem = `${server.dir}/node`;
  const tls = () => ({ ssl: { ca: readFileSync(`${stem}.pem`), servername: 'localhost' } });
  server.change(writeCertificate(stem));
  await server.startOnFreePorts();
  await until(async () => expect(await outcome(server, 'root', 'taosdata', tls())).toBe('SCRAM'));
  const { client, ended } = await logIn(server, 'root', 'taosdata', tls());
  expect(await outcome(server, 'root', 'taosdata')).toBe('28000');
  expect(await responseTo(server, Buffer.concat([SSL_REQUEST, Buffer.from('x')]))).toContain(
    'unencrypted data after the request for TLS',
  );
  const garbling = connect(server.postgresPort, '127.0.0.1');
  garbling.once('data', () => garbling.write('this is no handshake')).write(SSL_REQUEST);
  await once(garbling, 'close');

  expect(await outcome(server, 'root', 'wrong', tls())).toBe('28P01');
  expect((await server.metrics())['tdnode_logins_refused_total']).toBe(1);
  await client.query("create user ann pass 'pw'");
  await waitForLog(server, /user root at 127\.0\.0\.1:\d+: create user ann pass \*\*\*/u);

  writeCertificate(stem);
  process.kill(server.pid, 'SIGHUP');
  await until(async () => expect(await outcome(server, 'ann', 'pw', tls())).toBe('SCRAM'));
  expect(await server.stop()).toBe(0);
  expect(await ended).toMatchObject({ code: '57P01' });
  await server.start();
  expect(await outcome(server, 'ann', 'pw', tls())).toBe('SCRAM');
});
