import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

const launcher = new URL('../../../../dist/launcher.js', import.meta.url).href;
const inThread = "console.log(String(require('v8').getHeapStatistics().heap_size_limit))";
const program = `import(${JSON.stringify(launcher)}).then(({ confineYoungGenerationFlag }) => {
  confineYoungGenerationFlag();
  const options = { eval: true, execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: 4 } };
  new (require('worker_threads').Worker)(${JSON.stringify(inThread)}, options);
})`;

const heapLimitOfThread = (...flags) =>
  Number(execFileSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' }));

test("the size of the main thread's young generation does not apply to other threads", () => {
  const own = heapLimitOfThread();
  expect(own).toBeGreaterThan(0);
  expect(heapLimitOfThread('--max-semi-space-size=16')).toBe(own);
});
