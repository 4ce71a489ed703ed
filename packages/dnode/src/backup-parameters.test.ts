import { replaceFile, silentLogger } from '@tdnode/common';
import type { BackupParameters } from '@tdnode/contracts';
import { defaultMnodeConfig } from '@tdnode/mnode';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ClusterBackupParameters } from './backup-parameters.ts';
import { IdentityFiles } from './identity.ts';

const own = defaultMnodeConfig.backup.parameters;
const leader = { ...own, backupWal: 1, dropGrace: 1_000_000 };

function start(fs: MemoryFileSystem) {
  const applied: BackupParameters[] = [];
  const warnings: string[] = [];
  const parameters = new ClusterBackupParameters({
    own,
    file: new IdentityFiles(fs, '/data'),
    logger: { ...silentLogger, warn: (_module, text) => void warnings.push(text) },
    onChange: (current) => void applied.push(current),
  });
  return { parameters, applied, warnings };
}

test("the leader's parameters apply, also after a restart, until a response has none", () => {
  const fs = new MemoryFileSystem();
  const first = start(fs);
  first.parameters.adopt(leader, false);
  first.parameters.adopt(leader, false);
  expect(first).toMatchObject({ applied: [own, leader], warnings: [] });
  const second = start(fs);
  second.parameters.adopt(undefined, false);
  expect(second.applied).toEqual([leader, own]);
  expect(start(fs).applied).toEqual([own]);
});

test('a dnode with an mnode warns once of the values that differ', () => {
  const { parameters, warnings } = start(new MemoryFileSystem());
  for (const received of [own, leader, leader]) parameters.adopt(received, true);
  expect(warnings).toEqual([
    expect.stringMatching(/^backupWal is 0 here and 1 on the mnode leader, dropGrace is 0 here/),
  ]);
});

test.each(['{', '{"backupWal": 1}'])('the damaged file %s is replaced', (text) => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/data/dnode');
  replaceFile(fs, '/data/dnode/backupParameters.json', Buffer.from(text));
  const { parameters, applied, warnings } = start(fs);
  expect(applied).toEqual([own]);
  expect(warnings).toEqual([expect.stringContaining('backupParameters.json cannot be read')]);
  parameters.adopt(own, false);
  expect(start(fs).warnings).toEqual([]);
});
