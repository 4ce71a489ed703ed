/** Parameters of the change feed. The mnode leader's values apply, so they should be equal on all dnodes. */
import { int32 } from './row.ts';

/** The rows of the parameter table for the change feed. */
export const feedParameters = {
  feedKeep: int32(
    86_400,
    1,
    31_536_000,
    'server clusterWide strict',
    'How long the WAL of a database is kept for its topics and continuous queries, unless the database sets `wal_retention_period`.',
    's',
  ),
  feedMaxSize: int32(
    1024,
    1,
    1_048_576,
    'server clusterWide strict',
    'The most WAL that one vnode keeps for them, unless the database sets `wal_retention_size`.',
    'MiB',
  ),
} as const;
