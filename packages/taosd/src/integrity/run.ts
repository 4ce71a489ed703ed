/**
 * `taosd --check` and `taosd --repair`, over all data folders of a stopped dnode. A check changes
 * nothing and prints its findings as a table. The exit status is 0 if all files are usable, and 1
 * otherwise.
 */
import {
  nodeFileSystem,
  type FileFinding,
  type FileSystem,
  type RepairReport,
} from '@tdnode/common';
import { checkMnode, readVnodeConfigs, repairMnode } from '@tdnode/mnode';
import { StartupError } from '@tdnode/server';
import { ambiguousCopies, checkVnode, findVnodes, highestUid, repairVnode } from '@tdnode/vnode';
import type { DataDirs } from '../disks/data-dir.ts';
import { lockDisks } from '../disks/data-disks.ts';
import { Progress } from './progress.ts';
import { findingLines, reportLines, summaryLine } from './table.ts';

/** Line writers for stdout and stderr. */
export interface Terminal {
  readonly print: (line: string) => void;
  readonly printError: (line: string) => void;
}

/**
 * Runs the check or the repair and resolves with the exit status. Throws StartupError if a taosd is
 * using the folders.
 */
export async function runIntegrity(
  kind: 'check' | 'repair',
  dirs: DataDirs,
  terminal: Terminal,
): Promise<number> {
  using disks = lockDisks(dirs);
  for (const failure of disks.failures) terminal.printError(`taosd: ${failure}`);
  return kind === 'check' ? check(disks, terminal) : repair(disks, terminal);
}

function check(dirs: DataDirs, { print }: Terminal): number {
  const progress = new Progress(process.stderr);
  const findings = checkAll(nodeFileSystem, dirs, (file) => progress.show(file));
  progress.clear();
  for (const line of findingLines(findings, dirs.primary)) print(line);
  print(summaryLine(findings));
  return dirs.failures.length > 0 || findings.some(({ state }) => state === 'damaged') ? 1 : 0;
}

/** Skips outdated copies of a vnode, which the next start sets aside. */
function checkAll(
  fs: FileSystem,
  { primary, secondary }: DataDirs,
  onFile: (file: string) => void,
): FileFinding[] {
  return [
    ...checkMnode(fs, `${primary}/mnode`),
    ...findVnodes(fs, [primary, ...secondary]).flatMap(({ vgId, folders, current }) =>
      current === undefined ? [duplicateFinding(folders)] : checkVnode(fs, current, vgId, onFile),
    ),
  ];
}

function duplicateFinding(folders: readonly string[]): FileFinding {
  const { file, offset, what } = ambiguousCopies(folders);
  return {
    part: 'vnode',
    file,
    bytes: 0,
    state: 'damaged',
    offset,
    what,
    affected: 'all its data',
  };
}

function repair(dirs: DataDirs, { print }: Terminal): number {
  // A repaired mnode must not reuse ids that belong to vnodes on the missing disk.
  if (dirs.failures.length > 0)
    throw new StartupError(
      'nothing was repaired: --repair needs every dataDir; bring the missing disk back, or remove its line',
    );
  let isRepaired = true;
  const onReport = (name: string, report: RepairReport): void => {
    for (const line of reportLines(name, report)) print(line);
    if (report.failed.length > 0) isRepaired = false;
  };
  repairAll(nodeFileSystem, dirs, onReport);
  print(isRepaired ? 'all data is usable again' : 'some data is still unusable, see above');
  return isRepaired ? 0 : 1;
}

/** Repairs the mnode and every damaged vnode, and calls `onReport` for each. */
function repairAll(
  fs: FileSystem,
  { primary, secondary }: DataDirs,
  onReport: (name: string, report: RepairReport) => void,
): void {
  const vnodes = findVnodes(fs, [primary, ...secondary]);
  const usedIds = () => ({
    uid: Math.max(0, ...vnodes.flatMap(({ folders }) => folders.map((one) => highestUid(fs, one)))),
    vgId: Math.max(0, ...vnodes.map(({ vgId }) => vgId)),
  });
  onReport('mnode', repairMnode(fs, `${primary}/mnode`, usedIds));
  const configs = readVnodeConfigs(fs, `${primary}/mnode`);
  for (const { vgId, folders, current: folder } of vnodes) {
    if (folder === undefined) {
      const failed = [ambiguousCopies(folders).message];
      onReport(`vnode${vgId}`, { done: [], aside: [], lost: [], failed });
      continue;
    }
    const mnodeConfig = configs.find((config) => config.vgId === vgId);
    if (checkVnode(fs, folder, vgId).every(({ state }) => state === 'ok')) continue;
    onReport(`vnode${vgId}`, repairVnode({ fs, folder, vgId, mnodeConfig }));
  }
}
