/** Starts the server of `shared-server.ts` before the first test file (`globalSetup`), and stops it after the last. */
import { rmSync } from 'node:fs';
import { WITH_POSTGRES } from '@tdnode/testkit';
import type { TestProject } from 'vitest/node';
import { startTaosd } from './harness.ts';
import { newBugsIn } from './logged-bugs.ts';
import { openLogFolder } from './logs.ts';

declare module 'vitest' {
  interface ProvidedContext {
    readonly sharedServer: { readonly port: number; readonly dir: string };
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const logs = openLogFolder('shared-server');
  const taosd = await startTaosd({ httpWorkers: 2, ...WITH_POSTGRES });
  project.provide('sharedServer', { port: taosd.port, dir: taosd.dir });
  return async () => {
    await taosd.dispose();
    const bugs = newBugsIn(logs);
    if (bugs.length > 0) {
      // Files use this server at the same time, so the run fails instead of one test.
      process.stderr.write(`the shared server has logged a bug:\n${bugs.join('\n')}\n`);
      process.exitCode = 1;
    } else if (project.vitest.state.getCountOfFailedTests() === 0)
      rmSync(logs, { recursive: true });
  };
}
