/** The JSON objects of a backup target. See docs/internals/formats/backup.md. Times are in epoch ms. */
import type { SettingValue } from '@tdnode/common';
import type { ImageFile, RecordProof } from '@tdnode/contracts';

/** A reference to another object, with the size and checksum that verify it. */
export interface ObjectRef {
  readonly key: string;
  readonly size: number;
  /** CRC-32. */
  readonly crc: number;
}

/** What a listing adds to a manifest or a timeline. It is not stored. */
export interface Listed {
  /** The object's key, if it was read without encryption although a backup key is set. */
  readonly unencryptedKey?: string | undefined;
}

/** The snapshot of one vgroup. */
export interface VgroupBackup {
  readonly vgId: number;
  /**
   * The replica that was copied. The next backup prefers it, because replicas hold the same rows in
   * different files.
   */
  readonly dnodeId: number;
  readonly version: number;
  /** Identifies the WAL record of that version. Backups of 0.2.0 have none. */
  readonly proof?: RecordProof | undefined;
  readonly files: readonly StoredFile[];
}

/** A file of a snapshot. Its objects, in order, are its bytes. */
export interface StoredFile extends ImageFile {
  readonly objects: readonly ObjectRef[];
}

/** Who took a backup, and when. */
export interface Taken {
  readonly clusterId: string;
  /** When the snapshots and the catalog had been taken: the earliest time to which this backup can be restored. */
  readonly takenAt: number;
  /** Higher than that of any earlier backup of this cluster. Omitted below feature level 41. */
  readonly serial?: number | undefined;
}

/** One backup of one database. It is written last, so a backup exists only when it is complete. */
export interface DatabaseBackup extends Taken, Listed {
  readonly id: string;
  readonly db: string;
  /** See `databaseId`. Backups of 0.2.0 have none. */
  readonly dbId?: string;
  /** The snapshots have all that was acknowledged before this time. Omitted below feature level 37. */
  readonly beganAt?: number;
  /** Set if the previous archive has records that the database had lost, as in a takeover. */
  readonly followsRewind?: boolean;
  readonly tables: number;
  /**
   * Set if the backup was taken automatically to begin a new archive. A restore uses it only by id
   * or for a point in time.
   */
  readonly isForArchive?: boolean;
  /** The bytes that the target did not have yet. */
  readonly sentBytes: number;
  /** The database's mnode records, as of `catalogVersion` of the mnode's WAL. */
  readonly catalog: ObjectRef;
  readonly catalogVersion: number;
  readonly catalogProof?: RecordProof;
  readonly vgroups: readonly VgroupBackup[];
  /** The archive that continues this backup, from its index `seq` on. Omitted: the WAL was not archived. */
  readonly wal?: { readonly archive: string; readonly seq: number };
}

/** A backup of the whole cluster. Each of its databases has a backup with the same id. */
export interface ClusterBackup extends Taken, Listed {
  readonly id: string;
  readonly databases: readonly string[];
  /** The mnode records of users, grants and tokens. */
  readonly users: ObjectRef;
  /** Omitted below feature level 37. */
  readonly settings?: readonly SettingValue[] | undefined;
}

/** WAL records `from` to `to` of a vgroup. For vgroup 1, the mnode's, only those about the database. */
export interface WalChunk extends ObjectRef {
  readonly vgId: number;
  readonly from: number;
  readonly to: number;
}

/** How far an archive reaches. Each log has all records that were written before its time. */
export interface ArchiveReach {
  /** The time of the catalog, and of the vgroups that are not `behind`. */
  readonly time: number;
  /** The times of the vgroups that could not be read to their end. */
  readonly behind: Readonly<Record<number, number>>;
}

/** One step of a database's WAL archive. It is written after its chunks. */
export interface WalIndex {
  readonly seq: number;
  /** With this step, the archive has every record that was written before this time. */
  readonly through: number;
  /** Set if only some vgroups end at `through`. Omitted below feature level 37. */
  readonly reach?: ArchiveReach;
  /** Set if a drop or a rename of the database was waiting for this step. */
  readonly isLast?: boolean;
  /** The last step so far that has found the clock set back. The times of earlier steps may be too late. */
  readonly setBackSeq?: number | undefined;
  readonly chunks: readonly WalChunk[];
  /** The last archived version of each vgroup, and of the mnode as vgroup 1. */
  readonly positions: Readonly<Record<number, number>>;
  /** Identifies the records at `positions`. Backups of 0.2.0 have none. */
  readonly proofs?: Readonly<Record<number, RecordProof>>;
  /** The hidden vgroups that are archived to their end, with the number of their last table change. */
  readonly drained?: Readonly<Record<number, number>>;
}

/** When a database name was in use. Times that are not known exactly err towards a longer span. */
export interface Lifetime {
  readonly db: string;
  readonly created: number;
  readonly from: number;
  /** Omitted while the database exists. */
  readonly to?: number;
  /** Set if it has ended with a rename. */
  readonly renamedTo?: string;
}

/** Which databases a cluster had at any time since it began to archive its WAL. */
export interface Timeline extends Listed {
  readonly clusterId: string;
  /** It is rewritten at each change, and with each cluster backup. This time rises even if the clock is set back. */
  readonly writtenAt: number;
  readonly lifetimes: readonly Lifetime[];
}
