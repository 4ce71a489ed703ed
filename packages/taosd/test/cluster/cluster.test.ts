/** What a dnode of a cluster takes from its host, and how its process ends. */
import { systemResources } from '@tdnode/common';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { waitForLog } from '../logs.ts';

const DROPPED_STATUS = 78;

test('a dnode reports the cores of its host', async () => {
  const { first } = await clusterOf(1);
  expect((await sql(first, 'show dnodes'))[0]![3]).toBe(systemResources().cores());
});

test('a firstEp that does not resolve is reported by name', async () => {
  const cluster = await clusterOf(1);
  const lost = await cluster.add({ firstEp: 'nosuchhost.invalid:6030' });
  lost.launch();
  await waitForLog(lost, 'nosuchhost.invalid:6030 cannot be resolved');
});

test('a dropped dnode hands off its vnodes, exits with 78, and cannot rejoin with its old data', async () => {
  const cluster = await clusterOf(2, { minTablesPerVnode: 4, tableIncStepPerVnode: 4 });
  const { first } = cluster;
  const second = cluster.dnodes[1]!;
  await sql(first, 'create database d');
  await sql(first, 'create table d.s (ts timestamp, v int) tags (g int)');
  for (let t = 0; t < 8; t++)
    await sql(first, `insert into d.t${t} using d.s tags (${t}) values (now, ${t})`);
  const ended = second.ended();
  await sql(first, 'drop dnode 2');
  expect(await ended).toBe(DROPPED_STATUS);
  expect(await cluster.stateOf(second)).toBeUndefined();
  expect(await sql(first, 'select count(*) from d.s')).toEqual([[8]]);
  second.launch();
  expect(await second.ended()).toBe(DROPPED_STATUS);
  expect(second.output).toContain('was dropped from this cluster');
});
