/** Flips bits in the files of a stopped dnode. */
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { VnodeConfig } from '@tdnode/contracts';
import type { Dice } from '@tdnode/testkit';
import type { Taosd } from '../harness.ts';

/**
 * Returns those of the dnode's files that other dnodes can restore: segments, manifests and table
 * metadata of the vnodes of `db`, and the mnode's checkpoint.
 */
export function repairableFiles({ dataDir }: Taosd, db: string): string[] {
  const vnodes = filesIn(path.join(dataDir, 'vnode'), /^vnode\d+$/).filter((folder) =>
    filesIn(folder, /^config\.json$/).some(
      (file) => (JSON.parse(readFileSync(file, 'utf8')) as VnodeConfig).db === db,
    ),
  );
  return [
    ...vnodes.flatMap((folder) => filesIn(path.join(folder, 'tsdb'), /\.seg$|^manifest$/)),
    ...vnodes.flatMap((folder) => filesIn(path.join(folder, 'meta'), /\.log$/)),
    ...filesIn(path.join(dataDir, 'mnode'), /^checkpoint$/),
  ];
}

/** Inverts one random bit of a file. */
export function flipBit(file: string, dice: Dice): void {
  const bytes = readFileSync(file);
  bytes[dice.below(bytes.length)]! ^= 1 << dice.below(8);
  writeFileSync(file, bytes);
}

function filesIn(folder: string, pattern: RegExp): string[] {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.filter((name) => pattern.test(name)).map((name) => path.join(folder, name));
}
