import { parameters } from '@tdnode/common';
import { expect, test } from 'vitest';
import { restoredSettings } from './restore-settings.ts';

function restore(name: string, saved: string, value: string, origin = 'taos.cfg') {
  const remarks: string[] = [];
  const current = [{ name, value, origin }] as never;
  return { taken: restoredSettings([{ name, value: saved }], current, remarks), remarks };
}

test.each([
  ['dropGrace', '600', '86400'],
  ['timezone', 'Europe/Berlin', 'Etc/UTC'],
])('%s is restored while it has its default', (name, saved, own) => {
  expect(restore(name, saved, own)).toEqual({
    taken: [{ name, value: saved, origin: 'restore cluster' }],
    remarks: [`settings restored: ${name} '${saved}'`],
  });
});

test.each([
  ['arbitrator', 'localhost:6042'],
  ['replica', '3'],
  ['backupWal', '1'],
  ['backupInterval', '3600'],
  ['backupKeep', '864000'],
] as const)('%s depends on the site, and is only reported', (name, saved) => {
  expect(restore(name, saved, String(parameters[name].default))).toEqual({
    taken: [],
    remarks: [`settings left to alter cluster: ${name} '${saved}'`],
  });
});

test.each([
  ['7200', 'taos.cfg'],
  ['86400', 'alter cluster'],
])('the value %s from %s is not overwritten', (own, origin) => {
  expect(restore('dropGrace', '600', own, origin).taken).toEqual([]);
});
