/**
 * The parameters of backups, of splits and of undoing drops. The mnode leader's values apply, so
 * they should be equal on all dnodes with an mnode.
 */
import { choice, float, int32, int8, text } from './row.ts';

/** The rows of the parameter table for drops, splits and backups. */
export const backupParameters = {
  dropGrace: int32(
    86_400,
    0,
    31_536_000,
    'server clusterWide strict',
    'How long a dropped database, supertable or table can be brought back with `undrop`, deleted or updated rows and dropped columns with `undo`, and expired rows with a longer `keep`. 0: all are final.',
    's',
  ),
  splitGrace: int32(
    600,
    0,
    86_400,
    'server clusterWide strict',
    'How long a running query can still read the tables that a split has moved, or a vnode that has moved to another dnode. A query that runs longer fails.',
    's',
  ),
  backupTarget: text(
    '',
    1024,
    'server secret strict',
    'Where backups are stored: `file:///folder` or `s3://bucket/prefix`. Empty: `TAOS_BACKUP_TARGET`.',
  ),
  backupKeyFile: text(
    '',
    4096,
    'server secret',
    'File with the key that encrypts backups: 32 bytes in hex or base64. Empty: the key in `TAOS_BACKUP_KEY`, or else no encryption.',
  ),
  backupS3Endpoint: text(
    '',
    1024,
    'server secret strict',
    'URL of an S3-compatible server. Empty: `AWS_ENDPOINT_URL`, or else Amazon S3.',
  ),
  backupS3Region: text(
    '',
    64,
    'server',
    'Region of the bucket. Empty: `AWS_REGION`, or else `us-east-1`.',
  ),
  backupS3Style: choice(
    ['auto', 'path', 'virtual'],
    'server',
    'Whether the bucket is named in the `path` of a URL or, with `virtual`, in its host name. `auto`: in the host name for Amazon S3; with an endpoint, in the path unless the server refuses that.',
  ),
  backupS3AccessKey: text('', 256, 'server secret', 'Access key id. Empty: `AWS_ACCESS_KEY_ID`.'),
  backupS3SecretKey: text('', 256, 'server secret', 'Secret key. Empty: `AWS_SECRET_ACCESS_KEY`.'),
  backupRate: float(0, 0, 100_000, 'server', 'How fast backups are sent. 0: no limit.', 'MiB/s'),
  backupInterval: int32(
    0,
    0,
    31_536_000,
    'server clusterWide',
    'Time between scheduled backups of the whole cluster. 0: no schedule.',
    's',
  ),
  backupKeep: int32(
    0,
    0,
    2_000_000_000,
    'server clusterWide strict',
    'How far back a restore must be possible. What is not needed for that is removed after each backup. 0: all is kept.',
    's',
  ),
  backupWal: int8(
    0,
    0,
    1,
    'server clusterWide',
    '1: the WAL of each database that has a backup is archived, so that it can be restored to any second.',
  ),
  backupWalInterval: int32(
    10,
    1,
    3600,
    'server clusterWide',
    'How often new WAL records are archived.',
    's',
  ),
  backupWalMaxSize: int32(
    1024,
    1,
    1_048_576,
    'server clusterWide strict',
    'The most WAL that a vnode keeps while the backup target cannot be reached. Beyond it, the archive has a gap until the next backup, which starts by itself.',
    'MiB',
  ),
} as const;
