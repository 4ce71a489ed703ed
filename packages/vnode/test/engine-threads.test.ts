/** Engines in real threads on the real disk. They run the built code. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { silentLogger, type VgId } from '@tdnode/common';
import { until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { createMeters, metersConfig, submitMeters } from '../src/fixtures/meters.ts';
import type { EngineClient, startEngineThreads as start } from '../src/index.ts';

const built = new URL('../dist/index.js', import.meta.url).href;
const { startEngineThreads } = (await import(built)) as { startEngineThreads: typeof start };

test('two engines keep four vnodes across a restart', async () => {
  const dataDir = mkdtempSync(path.join(tmpdir(), 'tdnode-engines-'));
  const options = { dataDir, engines: 2, keepDropped: false, logger: silentLogger, dnodeId: 1 };
  try {
    let client = await startEngineThreads(options);
    const vgIds = [2, 3, 4, 5] as VgId[];
    const now = Date.now();
    for (const vgId of vgIds) {
      await client.create(metersConfig({}, vgId));
      await client.vnodes.write(vgId, 'change', createMeters([vgId * 10]));
    }
    const writes = vgIds.flatMap((vgId) =>
      Array.from({ length: 100 }, (_, i) =>
        client.vnodes.write(
          vgId,
          'submit',
          submitMeters([{ uid: vgId * 10, rows: [[now + i, i]] }]),
        ),
      ),
    );
    const results = await Promise.all(writes);
    expect(results.map(({ version }) => version).slice(0, 100)).toEqual(
      Array.from({ length: 100 }, (_, i) => i + 2),
    );
    await client.close();
    client = await startEngineThreads(options);
    expect(client.opened.map(({ vgId }) => vgId).sort((a, b) => a - b)).toEqual(vgIds);
    for (const vgId of vgIds)
      expect(await client.vnodes.stats({ vgId })).toMatchObject({
        tables: 1,
        rows: 100,
        version: 101,
      });
    await expect(
      client.vnodes.write(3 as VgId, 'submit', submitMeters([{ uid: 1, rows: [[now, 1]] }])),
    ).rejects.toMatchObject({ code: 1536 });
    await client.close();
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
});

/** Collects the workers to which messages are posted from now on. */
function watchThreads(): { readonly threads: Set<Worker>; readonly unwatch: () => void } {
  const threads = new Set<Worker>();
  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (this: Worker, ...message) {
    threads.add(this);
    return Reflect.apply(postMessage, this, message);
  };
  return { threads, unwatch: () => (Worker.prototype.postMessage = postMessage) };
}

/**
 * Resolves when the engine responds. After its second crash it is restarted with a one-second
 * backoff.
 */
async function untilResponsive(client: EngineClient): Promise<void> {
  await until(() =>
    client.ping(0).then(
      () => true,
      () => false,
    ),
  );
}

test('an engine that exits under load restarts with every acknowledged row', async () => {
  const dataDir = mkdtempSync(path.join(tmpdir(), 'tdnode-engines-'));
  const { threads, unwatch } = watchThreads();
  const errors: string[] = [];
  const logger = { ...silentLogger, error: (_: string, text: string) => void errors.push(text) };
  const client = await startEngineThreads({
    dataDir,
    engines: 1,
    keepDropped: false,
    logger,
    dnodeId: 1,
  });
  const vgId = 2 as VgId;
  const from = Date.now();
  const acknowledged: number[] = [];
  let refused = 0;
  const writeOne = async (ts: number): Promise<void> => {
    try {
      await client.vnodes.write(vgId, 'submit', submitMeters([{ uid: 20, rows: [[ts, 1]] }]));
      acknowledged.push(ts);
    } catch (error) {
      expect(error).toMatchObject({ wasSent: true });
      refused++;
    }
  };
  try {
    await client.create(metersConfig({}, vgId));
    await client.vnodes.write(vgId, 'change', createMeters([20]));
    for (let round = 0; round < 2; round++) {
      const rounds = Array.from({ length: 200 }, (_, i) => writeOne(from + round * 1000 + i));
      await rounds[0];
      const later = Array.from({ length: 200 }, (_, i) => writeOne(from + round * 1000 + 500 + i));
      await new Promise((resolve) => setImmediate(resolve)); // let them be sent
      await Promise.all([...threads].map((thread) => thread.terminate()));
      threads.clear();
      await Promise.all([...rounds, ...later]);
      await untilResponsive(client);
      expect((await client.vnodes.stats({ vgId })).rows).toBeGreaterThanOrEqual(
        acknowledged.length,
      );
      expect((await client.vnodes.stats({ vgId })).rows).toBeLessThanOrEqual(
        acknowledged.length + refused,
      );
    }
    expect(errors.filter((text) => text.startsWith('engine 0 exited'))).toHaveLength(2);
    expect(acknowledged.length).toBeGreaterThan(0);
    await client.close();
  } finally {
    unwatch();
    rmSync(dataDir, { recursive: true, force: true });
  }
});
