import { expect, onTestFinished, test } from 'vitest';
import { newTaosd } from '../harness.ts';
import { allowBug } from '../logged-bugs.ts';
import { waitForLog } from '../logs.ts';

test('a bug is counted, and logged with the source files of its stack', async () => {
  allowBug('planted in acos');
  const taosd = await newTaosd();
  onTestFinished(() => taosd.dispose());
  const preload = new URL('plant-bug.mjs', import.meta.url).href;
  await taosd.start(['env', `NODE_OPTIONS=--import=${preload}`]);
  expect((await taosd.metrics())['tdnode_internal_errors_total']).toBe(0);

  expect((await taosd.sql('select acos(0.5)')).status).toBe('error');
  const [line] = await waitForLog(taosd, /please report it: TypeError: planted in acos.*/u);
  expect(line).toMatch(/packages\/query\/src\/[\w/-]+\.ts:\d+:\d+/u);
  expect((await taosd.metrics())['tdnode_internal_errors_total']).toBe(1);
});
