/** Runs the manual's script for a rolling upgrade, with stand-ins for `ssh` and `taos` that reach dnodes on loopback. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { until } from '@tdnode/testkit';
import { expect } from 'vitest';
import { CHECKOUT } from './build-release.ts';
import type { Taosd } from '../harness.ts';

const MANUAL = readFileSync(path.join(CHECKOUT, 'docs/operate/upgrade.md'), 'utf8');
const SCRIPT = /## Rolling upgrade\n[^]*?```sh\n([^]*?)```/u.exec(MANUAL)![1]!;

/** A host's name is its dnode's port. The file `<port>.restart` asks the test for the restart, which then removes it. */
const STAND_INS = `
taos() { "$NODE" "$(cat "$2.taos")" -h localhost -P "$2" "$3" "$4"; }
ssh() { echo "$*" > "$1.asked"; mv "$1.asked" "$1.restart"; while [ -e "$1.restart" ]; do sleep 0.1; done; }
`;

/** What the operator does when the script restarts a dnode. */
export interface Restart {
  /** The release that the dnode starts with. */
  readonly build: string;
  /** Runs before each restart but the first, when the script has found the cluster in sync. */
  readonly between?: (restarted: number) => Promise<void>;
}

/** Restarts `dnodes` in this order, and resolves when the script has ended. */
export async function rollingRestart(
  dnodes: readonly Taosd[],
  { build, between }: Restart,
): Promise<void> {
  const cwd = mkdtempSync(path.join(tmpdir(), 'tdnode-rolling-'));
  for (const { port } of dnodes)
    writeFileSync(path.join(cwd, `${port}.taos`), path.join(build, 'packages/taos/bin/taos.mjs'));
  const hosts = `HOSTS='${dnodes.map(({ port }) => port).join(' ')}'`;
  const script = promisify(execFile)(
    'sh',
    ['-c', STAND_INS + SCRIPT.replace(/^HOSTS=.*/mu, hosts)],
    {
      cwd,
      env: { ...process.env, NODE: process.execPath },
    },
  );
  try {
    for (const [restarted, dnode] of dnodes.entries()) {
      const request = path.join(cwd, `${dnode.port}.restart`);
      await until(() => existsSync(request));
      expect(readFileSync(request, 'utf8')).toBe(`${dnode.port} sudo systemctl restart taosd\n`);
      if (restarted > 0) await between?.(restarted);
      expect(await dnode.stop()).toBe(0);
      dnode.program = path.join(build, 'packages/taosd/bin/taosd');
      await dnode.start();
      rmSync(request);
    }
    await until(() => script.child.exitCode !== null);
    await script;
  } finally {
    script.child.kill();
    await Promise.allSettled([script]);
    rmSync(cwd, { recursive: true });
  }
}
