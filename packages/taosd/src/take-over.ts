/**
 * `taosd --take-over <dnode>`: the host of a master is gone for good, and nobody else may lead. Makes what this host has of
 * its vgroups, the metadata among them, the truth at the next start (docs/protocol/sync.md).
 *
 * For somebody at night: the command names the dead host, so that nothing is taken from one that lives; it says what is
 * here and what may be lost; and it changes nothing before the answer is `yes`.
 */
import readline from 'node:readline/promises';
import { nodeFileSystem } from '@tdnode/common';
import { orderAll, prepareTakeOver, type TakeOver } from '@tdnode/dnode';
import type { DataDirs } from './data-dir.ts';
import { lockDisks } from './data-disks.ts';

/** What is asked for. */
export interface TakeOverRequest {
  readonly dirs: DataDirs;
  /** End points or host names of the dnodes that are gone, with commas between them. */
  readonly gone: string;
  /** Ask nothing: a script has made sure. */
  readonly isConfirmed: boolean;
  readonly print: (line: string) => void;
  readonly complain: (line: string) => void;
}

/** See the head of this file; resolves with the exit status, 0: taosd may be started. */
export async function runTakeOver(request: TakeOverRequest): Promise<number> {
  const { print, complain } = request;
  const disks = lockDisks(request.dirs);
  try {
    for (const failure of disks.failures) complain(`taosd: ${failure}`);
    const takeOver = prepareTakeOver(nodeFileSystem, disks.primary, disks.secondary, request.gone);
    const names = takeOver.gone.map(({ endPoint }) => endPoint).join(' and ');
    takeOverLines(takeOver).forEach(print);
    if (takeOver.taken.length === 0) {
      print(`nothing on this dnode can be taken over from ${names}`);
      return takeOver.incomplete.length === 0 ? 0 : 1;
    }
    if (!request.isConfirmed && !(await isSure(names))) {
      print('nothing was changed');
      return 1;
    }
    orderAll(nodeFileSystem, takeOver);
    print('start taosd now: it serves all of them');
    return 0;
  } finally {
    disks.release();
  }
}

/** What there is and what it costs. */
function takeOverLines({ taken, incomplete, gone }: TakeOver): string[] {
  if (taken.length + incomplete.length === 0) return [];
  const row = (vgId: number | string, name: string, state: number | string): string =>
    `${String(vgId).padEnd(6)}  ${name.padEnd(20)}  ${state}`;
  return [
    row('vgId', 'database', 'last version here'),
    ...taken.map(({ vgId, name, lastVersion }) => row(vgId, name, lastVersion)),
    ...incomplete.map(({ vgId, name }) => row(vgId, name, 'incomplete, left unchanged')),
    ...gone.map(({ endPoint, lostAt }) => {
      const when = lostAt === undefined ? 'not known' : new Date(lostAt).toISOString();
      return `${endPoint} was last seen: ${when}`;
    }),
    'Writes that it acknowledged but had not replicated by then are lost. If it is still running, both will serve:',
    'shut it down first. When it returns, its replicas are set aside and resynchronized.',
  ];
}

async function isSure(names: string): Promise<boolean> {
  const terminal = readline.createInterface({ input: process.stdin, output: process.stdout });
  try {
    const answer = await terminal.question(`Is ${names} permanently shut down? (yes/no) `);
    return answer.trim() === 'yes';
  } finally {
    terminal.close();
  }
}
