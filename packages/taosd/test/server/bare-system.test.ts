/** A server without /proc, /sys and any program on its PATH, in a private mount namespace. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { until, sql, skipUnless } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { newTaosd } from '../harness.ts';

const HIDE = 'mount -t tmpfs none /sys && mount -t tmpfs none /proc && PATH=/nowhere exec "$@"';
const UNSHARE = ['unshare', process.getuid?.() === 0 ? '-m' : '-Urm'];
/** Some builds of Node.js have libraries relative to their program, which glibc finds in /proc. */
const ORIGIN = `LD_ORIGIN_PATH=${path.dirname(process.execPath)}`;
const BARE = ['env', ORIGIN, ...UNSHARE, 'sh', '-c', HIDE, 'sh'];

test('it serves, monitors itself, and holds its data until it is killed', async (context) => {
  const canHide = spawnSync('env', [...BARE, '/bin/true']).status === 0;
  skipUnless(context, canHide, 'the kernel allows no mount namespace');
  const first = await newTaosd({ monitor: 1, monitorInterval: 1 });
  onTestFinished(() => first.dispose());
  const second = await newTaosd({ dataDir: first.dataDir });
  onTestFinished(() => second.dispose());

  await first.start(BARE);
  await sql(first, 'create database d');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await sql(first, 'insert into d.t values (now, 7)');
  await until(async () => (await first.sql('select * from log.dn limit 1')).rows === 1);
  expect(await first.metrics()).toHaveProperty('process_cpu_seconds_total');
  expect(first.output).not.toContain('not found');

  for (const wrapper of [BARE, []]) {
    second.launch(wrapper);
    expect(await second.ended()).toBe(1);
    expect(second.output).toContain(`another taosd (process ${first.pid}) is using`);
  }

  await first.stop('SIGKILL');
  await first.start(BARE);
  expect((await first.sql('select v from d.t')).data).toEqual([[7]]);
  const log = await first.finalLog();
  expect(log).toContain('the resident memory cannot be measured');
  expect(log).not.toContain('ERROR');
});
