/** The image's entrypoint with real dnodes on loopback, without a container engine. */
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';

const root = path.resolve(import.meta.dirname, '../../../..');
const entrypoint = `${root}/docker/entrypoint.sh`;
const PASSWORD = `it's "new" $1`;

function variables({ dir }: Taosd): string[] {
  const programs = `${root}/node_modules/.bin:${process.env['PATH']}`;
  return [`PATH=${programs}`, `TMPDIR=${dir}`, `TAOS_CFG_DIR=${dir}/cfg`];
}

/** The inner shell leaves out the program and options that the harness appends. */
function launch(dnode: Taosd, password: string): void {
  const command = ['bash', '-c', 'exec bash "$0"', entrypoint];
  dnode.launch(['env', ...variables(dnode), `TDNODE_ROOT_PASSWORD=${password}`, ...command]);
}

function passes(dnode: Taosd, state: string): boolean {
  return spawnSync('env', [...variables(dnode), 'bash', entrypoint, 'probe', state]).status === 0;
}

function untilPrinted(dnode: Taosd, text: string): Promise<unknown> {
  return until(() => expect(dnode.output).toContain(text));
}

test('dnodes join with the chosen password, also on a new volume, and are ready only then', async () => {
  const cluster = new TestCluster({ numOfMnodes: 1 });
  onTestFinished(() => cluster.dispose());
  const first = await cluster.add();
  const second = await cluster.add();
  launch(first, 'long'.repeat(1000));
  expect(await first.ended()).toBe(1);
  expect(first.output).toContain('TDNODE_ROOT_PASSWORD is invalid');
  expect(passes(first, 'healthy')).toBe(false);
  launch(first, PASSWORD);
  await untilPrinted(first, 'initialized successfully');
  expect((await first.sql('show dnodes')).desc).toBe('Authentication failure');

  launch(second, 'wrong');
  await untilPrinted(second, "TDNODE_ROOT_PASSWORD must be root's current password");
  await until(() => passes(second, 'healthy'));
  expect(passes(second, 'ready')).toBe(false);

  for (const _ of ['as a new dnode', 'as a member without its data']) {
    await second.stop('SIGKILL');
    rmSync(second.dataDir, { recursive: true });
    launch(second, PASSWORD);
    await untilPrinted(second, 'joined the cluster');
    expect(second.output).toMatch(/joined cluster \S+ as dnode 2/);
    await until(() => passes(second, 'ready'));
  }
});
