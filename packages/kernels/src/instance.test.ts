import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

const REGISTER = new URL('../../../scripts/typescript/register.mjs', import.meta.url).href;
const INSTANCE = new URL('./instance.ts', import.meta.url).href;
/** Far more than one instance needs, so that only the check of the limit prevents it. */
const LIMIT_KIB = 256 * 1024 ** 2;

test.runIf(process.platform === 'linux')('under ulimit -v, no addresses are reserved', () => {
  const script = `import('${INSTANCE}').then(({ ownInstance }) => console.log(typeof ownInstance()))`;
  const node = [process.execPath, '--import', REGISTER, '--eval', script];
  const words = ['-c', `ulimit -S -v ${LIMIT_KIB} && exec "$@"`, 'sh', ...node];
  expect(execFileSync('sh', words, { encoding: 'utf8' })).toBe('undefined\n');
});
