/**
 * Vitest's runner for the files named `*.sim.test.ts`. It starts the simulation of its process before
 * any package loads. Time passes only while a file's tests and hooks run, because Vitest loads and
 * reports in real time.
 */
import path from 'node:path';
import { TestRunner, type RunnerTestSuite } from 'vitest';
import { replayCommand } from './replay-command.ts';
import { simulate } from './simulate.ts';

/** Some models take a list of seeds, of which the first counts here. */
const SEED = Number.parseInt(process.env['TDNODE_SEED'] ?? '0', 10);

const { setTimeout: realSetTimeout, clearTimeout: realClearTimeout } = globalThis;
const simulation = simulate(SEED);
const resume = await simulation.hold();

/** Runs the process's one file in simulated time, and prints how to replay it if it fails. */
export default class SimulatedRunner extends TestRunner {
  /** Vitest has no limit for loading, and an `await` at the top level could wait for ever. */
  override importFile(...file: Parameters<TestRunner['importFile']>): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const hang = new Error('time stands still while a file loads; start servers in `beforeAll`');
      const limit = realSetTimeout(() => reject(hang), this.config.hookTimeout);
      void Promise.resolve(super.importFile(...file))
        .then(resolve, reject)
        .finally(() => realClearTimeout(limit));
    });
  }

  override async onBeforeRunSuite(suite: RunnerTestSuite): Promise<void> {
    await super.onBeforeRunSuite(suite);
    // `onAfterRunSuite` does not follow for a file that is skipped or has failed to load.
    if (suite === suite.file && suite.mode === 'run' && suite.result?.state !== 'fail') resume();
  }

  override async onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    if (suite === suite.file) {
      await simulation.hold();
      Object.assign(suite.meta, { simulation: simulation.figures() });
      const file = path.relative(this.config.root, suite.file.filepath);
      if (suite.result?.state === 'fail')
        process.stderr.write(`to replay: ${replayCommand(file, process.env)}\n`);
    }
    await super.onAfterRunSuite(suite);
  }
}
