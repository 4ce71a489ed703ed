/** `--check` and `--repair` must not report a vnode as healthy if its WAL cannot be replayed. */
import { silentLogger, systemClock } from '@tdnode/common';
import { RecordType } from '@tdnode/contracts';
import { Log } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { CONFIG, FOLDER, copyOf, makeExample, openExample } from '../../test/damaged-vnode.ts';
import { checkVnode } from './check.ts';
import { repairVnode } from './repair.ts';

test('a record with a valid checksum that cannot be applied is reported', () => {
  const { fs, flushedVersion } = makeExample();
  const options = { clock: systemClock, logger: silentLogger, flushedVersion };
  const log = Log.open(fs, `${FOLDER}/wal`, options);
  log.term = log.termOf(log.lastVersion);
  log.append(RecordType.change, new Uint8Array(16).fill(255));
  const what = `version ${log.lastVersion} cannot be applied`;
  log.sync();
  log.close();
  expect(() => openExample(copyOf(fs))).toThrow();
  const findings = checkVnode(fs, FOLDER, 2).filter(({ state }) => state !== 'ok');
  expect(findings).toMatchObject([{ part: 'log', what: expect.stringContaining(what) as string }]);
  const report = repairVnode({ fs, folder: FOLDER, vgId: 2, mnodeConfig: CONFIG });
  expect(report.failed).toEqual([expect.stringContaining(what)]);
});
