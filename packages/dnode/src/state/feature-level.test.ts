import { replaceFile, silentLogger } from '@tdnode/common';
import { sharedLevel } from '@tdnode/contracts';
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
  expect(features.current()).toBe(35);
  for (const level of [35, 36, 35]) features.raise(level);
  expect([features.current(), inAnotherThread()]).toEqual([36, 36]);
  const restarted = open(files);
  expect([restarted.features.current(), restarted.warnings]).toEqual([36, []]);
});

test.each(['{', '{"level":"35"}', '{"level":35.5}'])(
  'the corrupt file %s is reported and replaced',
  (text) => {
    const fs = new MemoryFileSystem();
    const files = new IdentityFiles(fs, '/data');
    replaceFile(fs, '/data/dnode/featureLevel.json', Buffer.from(text));
    const { features, warnings } = open(files);
    expect(features.current()).toBe(35);
    expect(warnings).toEqual([expect.stringContaining('featureLevel.json cannot be read')]);
    features.raise(35);
    expect(files.readFeatureLevel()).toBe(35);
  },
);
