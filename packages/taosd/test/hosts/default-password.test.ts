/** Root's default password from a host of the cluster and from another, on every port. */
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { skipUnless, sql, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { formCluster } from './failover-load.ts';
import { Lab, hasLab, type LabHost } from './lab.ts';

const TAOS = path.resolve(import.meta.dirname, '../../../taos/bin/taos.mjs');
const LOGINS = path.resolve(import.meta.dirname, 'log-in.mjs');
const PORTS = ['rest', 'webSocket', 'postgres', 'shell'];

/** What `show users` gives on each port of hadoop1. */
async function responsesTo(host: LabHost, password: string): Promise<Record<string, string>> {
  const shell = host.start(TAOS, '-h', 'hadoop1', `-p${password}`, '-s', 'show users');
  const others = host.start(LOGINS, 'hadoop1', password);
  const outputs = [shell.stdout!, shell.stderr!, others.stdout!].map((stream) => text(stream));
  const [printed, errors, json] = await Promise.all(outputs);
  return { ...(JSON.parse(json!) as object), shell: printed! + errors! };
}

async function openPorts(host: LabHost, password = 'taosdata'): Promise<string[]> {
  const responses = await responsesTo(host, password);
  return PORTS.filter((port) => /super|"code":0/u.test(responses[port]!));
}

test("it works from the cluster's hosts and from listed networks only", async (context) => {
  skipUnless(context, hasLab, 'network namespaces need root and iproute2');
  const lab = new Lab('pass', 3, { postgresPort: 6032, httpWorkers: 2 });
  onTestFinished(() => lab.dispose());
  const [first, member, stranger] = lab.hosts as [LabHost, LabHost, LabHost];
  await formCluster([first, member]);
  await until(async () => expect(await openPorts(member)).toEqual(PORTS));

  const refusals = await responsesTo(stranger, 'taosdata');
  for (const port of PORTS)
    expect(refusals[port], port).toMatch(/alter user root pass.*defaultPasswordFrom/u);

  const [, address] = /accepted from ([\d.]+);/u.exec(refusals['rest']!)!;
  await sql(first, `alter cluster defaultPasswordFrom '${address}/24'`);
  expect(await openPorts(stranger)).toEqual(PORTS);

  await sql(first, 'alter cluster reset defaultPasswordFrom');
  await sql(first, "alter user root pass 'taosdata'");
  expect(await openPorts(stranger)).toEqual([]);
  await sql(first, "alter user root pass 'changed'");
  expect(await openPorts(stranger, 'changed')).toEqual(PORTS);
});
