/** The longest password on the shell's command line. */
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { runTool } from '../run-tool.ts';
import { taosd } from '../shared-server.ts';

test('the shell logs in with a password of 255 bytes', async () => {
  const password = `${'温'.repeat(5)}${'x'.repeat(240)}`;
  await sql(taosd, `create user long_password pass '${password}'`);
  const login = [
    '-h',
    'localhost',
    '-P',
    String(taosd.port),
    '-u',
    'long_password',
    `-p${password}`,
  ];
  const { out } = await runTool('taos', [...login, '-s', 'show databases'], taosd.dir);
  expect(out).toContain('Query OK');
});
