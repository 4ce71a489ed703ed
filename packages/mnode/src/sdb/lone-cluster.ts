import type { DbState } from './db-state.ts';
import type { SdbState } from './state.ts';

/** A cluster that no second dnode belongs to. */
export interface LoneCluster {
  readonly clusterId: string;
  /** Names what users have stored in it, for messages; undefined if there is nothing. */
  readonly userData: string | undefined;
}

/** What a server creates by itself. */
const FIRST_USERS: readonly string[] = ['root', '_root', 'monitor'];
const MONITOR_TABLES: readonly string[] = ['dn', 'dn_activity', 'acct', 'slowquery', 'log'];

const NAMES_SHOWN = 20;

/** Returns undefined if a second dnode has joined. */
export function loneCluster(state: SdbState): LoneCluster | undefined {
  const members = [...state.dnodes.values()].filter(({ hasJoined }) => hasJoined);
  if (members.length > 1) return undefined;
  const names = [...userDataOf(state)];
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : '';
  const userData = names.length === 0 ? undefined : names.slice(0, NAMES_SHOWN).join(', ') + more;
  return { clusterId: state.clusterId, userData };
}

function* userDataOf({ dbs, dropped, users }: SdbState): Generator<string> {
  for (const db of dbs.values()) if (!isMonitorOnly(db)) yield `database ${db.name}`;
  for (const { name } of dropped.values()) yield `dropped database ${name}`;
  for (const { name, verifier, tokens = [] } of users.values()) {
    if (!FIRST_USERS.includes(name)) yield `user ${name}`;
    // The default password has no verifier.
    else if (verifier !== undefined || tokens.length > 0) yield `credentials of ${name}`;
  }
}

function isMonitorOnly({
  name,
  schemaByUid,
  alerts,
  views,
  transfers,
  feed,
  dropped,
}: DbState): boolean {
  if (name !== 'log') return false;
  if ([alerts, views, transfers, feed.topics, dropped].some(({ size }) => size > 0)) return false;
  return [...schemaByUid.values()].every((schema) => MONITOR_TABLES.includes(schema.name));
}
