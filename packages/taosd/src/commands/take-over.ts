import readline from 'node:readline/promises';
import { nodeFileSystem } from '@tdnode/common';
import { scheduleTakeOver, prepareTakeOver, type TakeOver } from '@tdnode/dnode';
import type { DataDirs } from '../disks/data-dir.ts';
import { lockDisks } from '../disks/data-disks.ts';

/** The arguments of `--take-over`. */
export interface TakeOverRequest {
  readonly dirs: DataDirs;
  /** Comma-separated endpoints or host names of the lost dnodes. */
  readonly gone: string;
  /** Skips the confirmation prompt (`--yes`). */
  readonly isConfirmed: boolean;
  readonly print: (line: string) => void;
  readonly printError: (line: string) => void;
}

/**
 * Runs `taosd --take-over <dnodes>`, for when a leader's host is permanently lost and no other
 * replica can be elected. Makes the local replicas of its vgroups, including the mnode,
 * authoritative at the next start (docs/internals/protocols/sync.md).
 *
 * To prevent mistakes, the operator must name the lost hosts, sees what is here and what may be
 * lost, and must confirm with `yes` before anything changes. Resolves with the exit status; 0 means
 * that taosd may be started.
 */
export async function runTakeOver(request: TakeOverRequest): Promise<number> {
  const { print, printError } = request;
  using disks = lockDisks(request.dirs);
  for (const failure of disks.failures) printError(`taosd: ${failure}`);
  const takeOver = prepareTakeOver(nodeFileSystem, disks.primary, disks.secondary, request.gone);
  const names = takeOver.gone.map(({ endPoint }) => endPoint).join(' and ');
  takeOverLines(takeOver).forEach(print);
  if (takeOver.taken.length + takeOver.released.length === 0) {
    print(`nothing on this dnode can be taken over from ${names}`);
    return takeOver.incomplete.length === 0 ? 0 : 1;
  }
  if (!request.isConfirmed && !(await confirm(names))) {
    print('nothing was changed');
    return 1;
  }
  scheduleTakeOver(nodeFileSystem, takeOver);
  print('start taosd now: it serves all of them');
  return 0;
}

/** Lists the local replicas and describes the possible data loss. */
function takeOverLines({ taken, incomplete, released, gone }: TakeOver): string[] {
  if (taken.length + incomplete.length + released.length === 0) return [];
  const row = (vgId: number | string, name: string, state: number | string): string =>
    `${String(vgId).padEnd(6)}  ${name.padEnd(20)}  ${state}`;
  return [
    row('vgId', 'database', 'last version here'),
    ...taken.map(({ vgId, name, lastVersion }) => row(vgId, name, lastVersion)),
    ...released.map(({ vgId, name, lastVersion }) =>
      row(vgId, name, `${lastVersion}, stops waiting`),
    ),
    ...incomplete.map(({ vgId, name }) => row(vgId, name, 'incomplete, left unchanged')),
    ...gone.map(({ endPoint, lostAt }) => {
      const when = lostAt === undefined ? 'not known' : new Date(lostAt).toISOString();
      return `${endPoint} was last seen: ${when}`;
    }),
    'Writes that it acknowledged but had not replicated by then are lost. If it is still running, both will serve:',
    'shut it down first. When it returns, its replicas are set aside and resynchronized.',
  ];
}

async function confirm(names: string): Promise<boolean> {
  using terminal = readline.createInterface({ input: process.stdin, output: process.stdout });
  const answer = await terminal.question(`Is ${names} permanently shut down? (yes/no) `);
  return answer.trim() === 'yes';
}
