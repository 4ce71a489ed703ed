import { Worker } from 'node:worker_threads';
import { nodeFileSystem, reportIfBug, systemClock, threadEntry } from '@tdnode/common';
import type { EngineClient } from './engine-client.ts';
import { messagesOver } from './message-port.ts';
import { nodeScheduler, type EnginePort } from './port.ts';
import { startEngines, type EngineData, type EnginesOptions } from './start-engines.ts';

/** Starts a dnode's engines, each on a thread of its own. The threads run the built code. */
export function startEngineThreads(options: EnginesOptions): Promise<EngineClient> {
  const host = { fs: nodeFileSystem, clock: systemClock, scheduler: nodeScheduler };
  return startEngines(options, host, threadPort);
}

/**
 * Size of the young generation of an engine's V8 heap. It can be small, because the objects
 * allocated for a batch of messages are garbage after that batch. V8's default of 48 costs 4 MiB
 * more per idle engine and 20 to 30 MiB more under load, and saved no CPU in the ingestion
 * benchmarks.
 */
const YOUNG_GENERATION_MIB = 4;

/** Starts an engine thread. `ended` is called when it has exited. */
function threadPort(data: EngineData, ended: () => void): EnginePort {
  // Do not inherit flags: a test runner's would make the thread load sources instead of the built
  // code.
  const worker = new Worker(threadEntry(new URL('./engine-thread.js', import.meta.url)), {
    workerData: data,
    execArgv: [],
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
  });
  worker.once('exit', ended);
  let isTerminating = false;
  return {
    ...messagesOver(worker),
    onExit: (listener) => {
      let cause: Error | undefined;
      worker.on('error', (error: Error) => (cause = error));
      // Wait for 'exit', since only then has the thread stopped writing files.
      worker.on('exit', (code) => {
        reportIfBug(cause);
        if (!isTerminating) listener(cause ?? new Error(`exit code ${code}`));
      });
    },
    terminate: async () => {
      isTerminating = true;
      await worker.terminate();
    },
  };
}
