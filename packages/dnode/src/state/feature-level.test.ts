import { replaceFile, silentLogger } from '@tdnode/common';
import { OLDEST_LEVEL, sharedLevel } from '@tdnode/contracts';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { FeatureLevel } from './feature-level.ts';
import { IdentityFiles } from './identity.ts';

function open(file: ConstructorParameters<typeof FeatureLevel>[0]) {
  const warnings: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, text: unknown) => warnings.push(String(text)),
  };
  return { features: new FeatureLevel(file, logger), warnings };
}

test('the level only rises, reaches other threads, and survives a restart', () => {
  const files = new IdentityFiles(new MemoryFileSystem(), '/data');
  const { features } = open(files);
  const inAnotherThread = sharedLevel(features.shared);
  expect([features.current(), features.isConfirmed]).toEqual([OLDEST_LEVEL, false]);
  for (const level of [40, 41, 40]) features.raise(level);
  expect([features.current(), inAnotherThread()]).toEqual([41, 41]);
  const restarted = open(files);
  expect([restarted.features.current(), restarted.warnings]).toEqual([41, []]);
});

test('a saved level below the oldest is not confirmed until the mnode has raised it', () => {
  const files = new IdentityFiles(new MemoryFileSystem(), '/data');
  files.writeFeatureLevel(OLDEST_LEVEL - 1);
  const { features } = open(files);
  expect(features.isConfirmed).toBe(false);
  features.raise(OLDEST_LEVEL);
  expect([features.isConfirmed, open(files).features.isConfirmed]).toEqual([true, true]);
});

test.each(['{', '{"level":"35"}', '{"level":35.5}'])(
  'the corrupt file %s is reported and replaced',
  (text) => {
    const fs = new MemoryFileSystem();
    const files = new IdentityFiles(fs, '/data');
    replaceFile(fs, '/data/dnode/featureLevel.json', Buffer.from(text));
    const { features, warnings } = open(files);
    expect([features.current(), features.isConfirmed]).toEqual([OLDEST_LEVEL, true]);
    expect(warnings).toEqual([expect.stringContaining('featureLevel.json cannot be read')]);
    features.raise(40);
    expect(files.readFeatureLevel()).toBe(40);
  },
);
