/** The protocols that have no client to wait for: MQTT messages, which a pipe then copies. */
import { appendFileSync } from 'node:fs';
import { until, sql } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Server } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { newMosquitto } from '../transfers/mosquitto.ts';
import { pipeToken } from '../../../pipes/test/pipe-harness.ts';

const MESSAGES = 1000;
const MS = 1_700_000_000_000;

/** Creates a source, and a pipe from its database to another one of the same cluster. */
export async function startTransfers(dnodes: readonly Server[]) {
  const first = dnodes[0]!;
  const broker = await newMosquitto();
  await broker.start();
  const remotes = `mqttBroker hall ${broker.url}\npipeTarget self ${first.rest} token=${await pipeToken(first)}`;
  for (const dnode of dnodes) {
    appendFileSync(`${dnode.dir}/cfg/taos.cfg`, `\n${remotes}\n`);
    process.kill(dnode.pid, 'SIGHUP');
    await waitForLog(dnode, 'pipeTarget self added');
  }
  for (const db of ['edge', 'centre']) await sql(first, `create database ${db} keep 36500`);
  await sql(first, "create source feed from hall topic 'm/{device}' into edge.m time t as ms");
  await sql(first, 'create pipe up from database edge to self.centre');
  const untilValue = (select: string, value: unknown) =>
    until(async () => expect(await sql(first, select)).toEqual([[value]]));
  await untilValue('select status from information_schema.ins_sources', 'running');

  let sent = 0;
  const message = (): string => JSON.stringify({ t: MS + sent++, s: 'm'.repeat(600) });
  return {
    publish: () => broker.publish('m/pump', Array.from({ length: MESSAGES }, message)),
    /** Waits for every message at the pipe's target, and ends both transfers. */
    async finish(): Promise<void> {
      await untilValue('select count(*) from centre.m', sent);
      await sql(first, 'drop pipe up');
      await sql(first, 'drop source feed');
    },
  };
}
