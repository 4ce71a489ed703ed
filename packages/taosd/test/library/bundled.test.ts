/** The built library inside a program's own bundle, and under a test runner's fake timers. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { afterAll, expect, test } from 'vitest';
import { taosd } from '../shared-server.ts';

const root = path.resolve(import.meta.dirname, '../../../..');
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-bundled-'));
afterAll(() => rmSync(folder, { recursive: true }));

test.each(['cjs', 'esm'] as const)(
  'a program in %s writes and reads under fake timers',
  async (format) => {
    const contents = `
    import { mock } from 'node:test';
    import { connect } from './dist/index.js';
    async function main() {
      mock.timers.enable({ now: Date.now() });
      await using db = await connect('${taosd.rest}', { database: 'bundled_${format}', dialect: 3 });
      await db.execute('create database bundled_${format}');
      await db.execute('create table t (ts timestamp, v int)');
      {
        await using writer = await db.writer('t');
        const now = Date.now();
        for (let v = 0; v < 5000; v++) await writer.write({ ts: now - v, v });
      }
      console.log(await db.query('select count(*) as n from t where v >= ?', [0]));
    }
    main();`;
    const outfile = path.join(folder, format === 'cjs' ? 'main.cjs' : 'main.mjs');
    await build({
      stdin: { contents, resolveDir: root },
      bundle: true,
      platform: 'node',
      target: 'node26',
      format,
      outfile,
      logLevel: 'error',
    });
    const { stdout } = await promisify(execFile)(process.execPath, [outfile]);
    expect(stdout).toBe('[ { n: 5000n } ]\n');
  },
);
