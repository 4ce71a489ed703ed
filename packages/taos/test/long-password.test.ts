/** The longest password on the shell's command line. */
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { LocalShell } from './local-shell.ts';

test('the shell logs in with a password of 255 bytes', async () => {
  const dnode = await startDnode();
  const password = `${'温'.repeat(5)}${'x'.repeat(240)}`;
  await sql(dnode, `create user long_password pass '${password}'`);
  const login = ['-u', 'long_password', `-p${password}`];
  const { out, status } = await new LocalShell(dnode).run([...login, '-s', 'show databases']);
  expect(status).toBe(0);
  expect(out).toContain('Query OK');
});
