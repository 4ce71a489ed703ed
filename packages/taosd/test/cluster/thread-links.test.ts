/** Engines and HTTP workers of real processes, over their own connections. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  MeterLoad,
  createMeters,
  expectEqualReplicas,
  sql,
  writeCertificate,
} from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Settings } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const TABLES = 6;
/** The log shows each connection. A busy machine must cause no election. */
const SETTINGS = { httpWorkers: 2, sDebugFlag: 135, electionTimeout: 3000, numOfMnodes: 3 };

function tlsSettings(): Settings {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-links-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return writeCertificate(path.join(folder, 'node'));
}

test.each([
  { over: 'TLS', settings: tlsSettings, signal: 'SIGTERM' },
  { over: 'TCP', settings: (): Settings => ({}), signal: 'SIGKILL' },
] as const)(
  'over $over, no row is lost at $signal, and the threads connect again',
  async (scene) => {
    const cluster = new TestCluster({ ...SETTINGS, ...scene.settings() });
    onTestFinished(() => cluster.dispose());
    const first = await cluster.join();
    // The dnodes differ in their threads: the second has no workers, and the third one engine.
    const second = await cluster.join({ httpWorkers: 1 });
    const third = await cluster.join({ httpWorkers: 3, numOfThreadsPerCore: 0 });
    await sql(first, 'create database d vgroups 3 replica 3 quorum 2');
    await createMeters(first, 'd', TABLES);
    const load = new MeterLoad([first, second], 'd', TABLES);
    onTestFinished(() => load.stop());
    await load.start();
    for (const thread of ['engine-0', 'worker-0'])
      await waitForLog(first, `connection to ${thread} of dnode 3 is up`);
    await waitForLog(second, /connection to engine-\d+ of dnode [13] is up/u);
    await load.more();
    await third.stop(scene.signal);
    await load.more();
    await third.start();
    await waitForLog(
      first,
      /connection to dnode 3 is down[^]*connection to engine-0 of dnode 3 is up/u,
    );
    await load.finish();
    expect(load.errors).toEqual([]);
    await expectEqualReplicas(first, 'd');
  },
);
