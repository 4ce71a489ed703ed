/** `listenHost` closes every port on other addresses, and the server's own tools still reach it. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { until, postSql, skipUnless } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { newTaosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { runTool, startTool } from '../run-tool.ts';

/** From serverPort: RPC, PostgreSQL, replication, REST and the arbitrator. */
const OFFSETS = [0, 2, 10, 11, 12];
const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((one) => one?.address === '::1');

async function accepts(host: string, port: number): Promise<boolean> {
  const socket = connect(port, host);
  const isAccepted = await once(socket, 'connect').then(
    () => true,
    () => false,
  );
  socket.destroy();
  return isAccepted;
}

test.for([
  ['127.0.0.2', '127.0.0.2'],
  ['[::1]', '::1'],
] as const)('listenHost %s', async ([listenHost, address], context) => {
  skipUnless(context, address !== '::1' || hasIpv6, 'needs IPv6 on loopback');
  const taosd = await newTaosd({ listenHost, fqdn: '127.0.0.1', httpWorkers: 2 });
  context.onTestFinished(() => taosd.dispose());
  const { port, dir } = taosd;
  const arbitrator = `127.0.0.1:${port + 12}`; // makes a single dnode open its replication port
  taosd.change({ firstEp: `127.0.0.1:${port}`, postgresPort: port + 2, arbitrator });
  taosd.launch();
  const options = ['-c', 'cfg', '-p', `${port + 12}`, '-g', `${dir}/votes`, '-D', `${dir}/votes`];
  const voter = startTool('tarbitrator', options, dir);
  context.onTestFinished(async () => {
    voter.child.kill('SIGKILL');
    await voter.result;
  });

  await waitForLog(taosd, 'initialized successfully');
  for (const offset of OFFSETS) {
    await until(() => accepts(address, port + offset));
    expect(await accepts('127.0.0.1', port + offset), `offset ${offset}`).toBe(false);
  }
  await runTool('taosd', ['-c', 'cfg', '--probe', 'healthy'], dir);
  const script =
    'create database d; create table d.t (ts timestamp, v int); insert into d.t values (now, 7);';
  await runTool('taos', ['-c', 'cfg', '-s', script], dir);
  const { data } = await postSql(`http://${listenHost}:${port + 11}/rest/sql`, 'select v from d.t');
  expect(data).toEqual([[7]]);
  const log = await taosd.finalLog();
  expect(log).toContain(`on ${address} only, but fqdn 127.0.0.1 resolves to 127.0.0.1`);
  expect(log).not.toContain('default password');
});
