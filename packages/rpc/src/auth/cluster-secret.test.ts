/**
 * Tests that the secret is unique and durable, and that dnodes stay compatible while the public one
 * is replaced.
 */
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ClusterSecret, PUBLIC_SECRET, SECRET_STAGES } from './cluster-secret.ts';

const FILE = '/d/secret.json';

function disk(): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/d');
  return fs;
}

const open = (fs: MemoryFileSystem, isMember = false, preset = ''): ClusterSecret =>
  new ClusterSecret({ fs, file: FILE, preset, isMember });

/** Whether `other` accepts the signatures of `signer`. */
const isAcceptedBy = (signer: ClusterSecret, other: ClusterSecret): boolean =>
  other.rpc().some((key) => Buffer.compare(key, signer.rpc()[0]!) === 0);

test('a founder generates a random secret, which survives a restart', () => {
  const fs = disk();
  const founder = open(fs);
  expect([founder.isMissing, founder.ownSecret]).toEqual([true, undefined]);
  founder.ensureOwnSecret();
  expect(founder.ownSecret).toMatch(/^[\w-]{32}$/u);
  expect(open(fs, true).ownSecret).toBe(founder.ownSecret);
  const other = open(disk());
  other.ensureOwnSecret();
  expect(isAcceptedBy(founder, other)).toBe(false);
  expect(() => other.store(founder.ownSecret!)).toThrow(
    expect.objectContaining({ detail: 'this process already has a different secret' }),
  );
});

test('taos.cfg overrides the file, unless it sets the public secret', () => {
  const fs = disk();
  const preset = open(fs, false, 'plum-lantern');
  preset.ensureOwnSecret();
  expect([preset.ownSecret, fs.exists(FILE)]).toEqual(['plum-lantern', false]);
  expect(open(fs, false, PUBLIC_SECRET).isMissing).toBe(true);
  expect(open(fs, true, PUBLIC_SECRET).isDefault).toBe(true);
});

test('the public secret is replaced in compatible stages, and rejected at the end', () => {
  const files = [disk(), disk(), disk()];
  let dnodes = files.map((fs) => open(fs, true));
  const public_ = open(disk(), true);
  const text = dnodes[0]!.replacement();
  const check = (): void => {
    for (const a of dnodes) for (const b of dnodes) expect(isAcceptedBy(a, b)).toBe(true);
  };
  check();
  for (const stage of SECRET_STAGES)
    for (const i of [0, 1, 2]) {
      expect(dnodes[i]!.ownSecret).toBeUndefined();
      dnodes[i]!.store(text, stage);
      check();
      dnodes = files.map((fs) => open(fs, true)); // all of them restart
      check();
    }
  for (const dnode of dnodes) {
    expect([dnode.isDefault, dnode.ownSecret]).toEqual([false, text]);
    expect(isAcceptedBy(public_, dnode)).toBe(false);
    dnode.store(text, 'offered'); // a new leader cannot undo a stage
    expect(dnode.isDefault).toBe(false);
  }
});

test('a later offer replaces an earlier one, but not a secret in use', () => {
  const dnode = open(disk(), true);
  dnode.store('first', 'offered');
  dnode.store('second', 'offered');
  dnode.store('second', 'used');
  expect(() => dnode.store('first', 'offered')).toThrow(/invalid|config/iu);
  expect(dnode.replacement()).toBe('second');
});

test.each(['', '{}', '{"secret":7}', '{"secret":"a","stage":"some"}'])(
  'a damaged file is reported and not replaced: %j',
  (text) => {
    const fs = disk();
    const file = fs.open(FILE, 'create');
    file.write(new TextEncoder().encode(text), 0);
    expect(() => open(fs)).toThrow(
      expect.objectContaining({ detail: expect.stringContaining(FILE) }),
    );
  },
);
