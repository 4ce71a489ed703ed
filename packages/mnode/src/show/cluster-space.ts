/** `show cluster space`: the account of each disk. */
import {
  PURPOSES,
  PURPOSE_NAMES,
  type AccountReport,
  type AdminResult,
  type DiskReport,
  type DiskUse,
  type VnodeReport,
} from '@tdnode/contracts';
import { sumOf } from '../balance/shares.ts';
import type { DnodeStatus } from '../cluster/liveness.ts';
import { stateOf, type Context } from '../context.ts';
import { limitText } from '../shortage/limit-text.ts';
import { bigint, rowsResult, smallint, text, type Cell } from './rows.ts';

const NOTE_CHARACTERS = 256;

const columns = [
  smallint('dnode'),
  text('folder', 4096),
  text('purpose', 12),
  bigint('bytes'),
  text('freed_by', 96),
  text('note', NOTE_CHARACTERS),
];

/** One row per disk and purpose, and two for the rest of the disk. Only online dnodes are listed. */
export function showClusterSpace(context: Context): AdminResult {
  const { liveness } = context.cluster;
  const online = [...stateOf(context).dnodes.keys()].filter((id) => liveness.isOnline(id));
  const rows = online.flatMap((id) => {
    const status = liveness.of(id);
    const { disks, vnodes } = status;
    return disks.flatMap((disk, number) => {
      if (disk.account === undefined) return [];
      const own = [...vnodes.values()].filter(({ space }) => space?.disk === number);
      const free = ['free', disk.freeBytes, '', shortageNote(status, disk)];
      const rows = [...usedRows(context, disk, disk.account, own), free];
      return rows.map((row) => [id, disk.folder, ...row]);
    });
  });
  return rowsResult(columns, rows);
}

function usedRows(
  context: Context,
  { totalBytes, freeBytes }: DiskReport,
  { use }: AccountReport,
  vnodes: readonly VnodeReport[],
): Cell[][] {
  const remedies = remediesOf(context);
  const waits = vnodes.flatMap(waitsOf).join('; ').slice(0, NOTE_CHARACTERS);
  const otherBytes = totalBytes - freeBytes - sumOf(PURPOSES.map((purpose) => use[purpose]));
  return [
    ...PURPOSES.map((purpose) => [
      PURPOSE_NAMES[purpose],
      use[purpose],
      remedies[purpose],
      purpose === 'inProgress' ? waits : '',
    ]),
    ['other', Math.max(0, otherBytes), '', 'other programs, logs, and the file system itself'],
  ];
}

function shortageNote(status: DnodeStatus, disk: DiskReport): string {
  const shortfall = disk.account?.shortfall ?? 0;
  if (shortfall === 0) return '';
  return `${mebibytes(shortfall)} too little: the disk ${limitText(status, disk)}`;
}

function remediesOf({ config }: Context): Record<keyof DiskUse, string> {
  const dropGrace = `dropGrace (${config.dropGraceMs / 1000} s)`;
  return {
    live: 'delete, drop, or a shorter keep',
    metadata: 'dropping tables',
    wal: 'flush database',
    retainedWal: 'wal_retention_period, drop topic, drop pipe, or the WAL archive',
    undo: `purge change, or ${dropGrace}`,
    dropped: `purge, or ${dropGrace}; 7 days for the old copy of a moved vnode`,
    expired: `trim database, or ${dropGrace}; whole files stay for another day`,
    moved: `splitGrace (${config.splitGraceMs / 1000} s), or a longer wal_retention_period`,
    garbage: 'the next compaction, or compact database',
    replaced: 'the end of the query, backup or copy that reads the files',
    inProgress: 'the end of the compaction, copy, split or restore',
    temporary: 'the end of the query, or kill query',
    setAside: 'deleting the files that a repair has set aside',
    reserve: 'a full disk, which uses it for elections and drops',
  };
}

function waitsOf({ vgId, space }: VnodeReport): string[] {
  const needs = { compaction: space!.compactionNeeds, copy: space!.snapshotNeeds };
  return Object.entries(needs)
    .filter(([, bytes]) => bytes > 0)
    .map(([work, bytes]) => `a ${work} of vnode ${vgId} waits for ${mebibytes(bytes)}`);
}

function mebibytes(bytes: number): string {
  return `${Math.ceil(bytes / 2 ** 20)} MiB`;
}
