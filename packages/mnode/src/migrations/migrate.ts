/**
 * Brings the state that earlier releases stored into today's forms, so that no other code needs to
 * know theirs. See docs/internals/protocols/levels.md.
 */
import type { SdbRecord } from '@tdnode/contracts';
import type { Sdb } from '../sdb/sdb.ts';
import { levelInForce, type SdbState } from '../sdb/state.ts';
import type { SettingsKeeper } from '../settings/settings-keeper.ts';
import { reprintGrants } from './grant-conditions.ts';
import { renamePivotColumns } from './pivot-columns.ts';
import { storeSourceStates } from './source-states.ts';
import { adoptOrphanedStreams } from './stream-owners.ts';

/** The mnode leader. */
export interface Migrating {
  readonly sdb: Pick<Sdb, 'state' | 'propose'>;
  readonly settings: Pick<SettingsKeeper, 'missingRecords'>;
}

interface Migration {
  /**
   * If set, it runs only for state below this level. Any other runs each time, and must do nothing
   * to today's forms: a backup, a dump or a dropped database can bring old ones into any cluster.
   */
  readonly onlyBelow?: number;
  /** `level` is the one that the cluster has afterwards. */
  readonly records: (
    state: SdbState,
    target: Migrating & { readonly level: number },
  ) => SdbRecord[];
}

/** All see the state as it was before the first, so no two may change the same object. */
const MIGRATIONS: readonly Migration[] = [
  { onlyBelow: 36, records: adoptOrphanedStreams },
  { records: (_state, { settings, level }) => settings.missingRecords(level) },
  { records: storeSourceStates },
  { records: reprintGrants },
  { records: renamePivotColumns },
];

/**
 * Migrates the state, and raises its level to at least `leastLevel`. Both are one batch, so a crash
 * leaves all or nothing. The batch is applied at once, and the result resolves when it is committed.
 *
 * A new leader calls this before it serves. So must whatever logs old state, in the same event loop
 * iteration; if the leader fails between the two batches, the next one makes up for it.
 */
export async function migrate(leader: Migrating, leastLevel = 0): Promise<void> {
  const { state } = leader.sdb;
  const before = levelInForce(state);
  const level = Math.max(before, leastLevel);
  const due = MIGRATIONS.filter(({ onlyBelow = Infinity }) => before < onlyBelow);
  const records = due.flatMap((migration) => migration.records(state, { ...leader, level }));
  if (level > before) records.unshift({ kind: 'setFeatureLevel', level });
  await leader.sdb.propose(records);
}
