/**
 * Warnings for databases that would not outlast the loss of a host, although the cluster is large
 * enough. Each names the statement that makes them safe. An option that a statement spells out is
 * the user's choice, and causes no warning for that statement.
 */
import type { AdminResult } from '@tdnode/contracts';
import { printName, type AlterDatabase, type CreateDatabase } from '@tdnode/sql';
import { followsMnodes } from '../cluster/monitor-replicas.ts';
import { maxReplicas } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import { SAFE_QUORUM, SAFE_REPLICA } from './db-options.ts';

/** A warning must fit in an HTTP header, also if its names are percent-encoded. */
const NAMED_DATABASES_MAX = 8;

export function withWarning(result: AdminResult, warning: string | undefined): AdminResult {
  return warning === undefined ? result : { ...result, warning };
}

/** The warning about what a statement has left to the defaults. Call it after the statement. */
export function optionsWarning(
  context: Context,
  { kind, name, options }: CreateDatabase | AlterDatabase,
): string | undefined {
  const db = stateOf(context).dbs.get(name);
  // It may have been dropped while the statement was being committed.
  if (db === undefined) return undefined;
  const written = new Set(options.map((option) => option.name));
  if (kind === 'alterDatabase' && !written.has('replica')) return undefined;

  const { replica, quorum } = db.options;
  if (replica === 1 && !written.has('replica')) return singleCopyWarning(context, [name]);
  if (replica < SAFE_REPLICA || quorum >= SAFE_QUORUM || written.has('quorum')) return undefined;
  const remedy = `alter database ${printName(name)} quorum ${SAFE_QUORUM}`;
  return `database ${name} has quorum ${quorum}, so a failover can lose its latest acknowledged writes; to prevent that, run: ${remedy}`;
}

/** The warning of `create dnode`. The monitor's database gets its replicas by itself. */
export function existingDatabasesWarning(context: Context): string | undefined {
  const state = stateOf(context);
  const names = [...state.dbs.values()]
    .filter((db) => db.options.replica === 1 && !followsMnodes(state, db))
    .map((db) => db.name);
  return singleCopyWarning(context, names);
}

function singleCopyWarning({ cluster }: Context, names: readonly string[]): string | undefined {
  if (names.length === 0 || maxReplicas(cluster) < SAFE_REPLICA) return undefined;
  const subject =
    names.length === 1 ? `database ${names[0]} has` : `${names.length} databases have`;
  const named = names.slice(0, NAMED_DATABASES_MAX);
  const scope =
    named.length < names.length ? ` of the first ${named.length} (show databases lists all)` : '';
  const remedies = named.map(
    (name) => `alter database ${printName(name)} replica ${SAFE_REPLICA} quorum ${SAFE_QUORUM}`,
  );
  return `${subject} one copy, which is unavailable while its host is down and is lost with its disk; to keep three copies${scope}, run: ${remedies.join('; ')}`;
}
