/**
 * The warning for databases that would not outlast the loss of a host, although the cluster has
 * become large enough. It names the statements that make them safe.
 */
import { SAFE_QUORUM, SAFE_REPLICA } from '@tdnode/common';
import type { AdminResult } from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import { followsMnodes } from '../cluster/monitor-replicas.ts';
import { maxReplicas } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';

/** A warning must fit in an HTTP header, also if its names are percent-encoded. */
const NAMED_DATABASES_MAX = 8;

export function withWarning(result: AdminResult, warning: string | undefined): AdminResult {
  return warning === undefined ? result : { ...result, warning };
}

/** The warning of `create dnode`. The monitor's database gets its replicas by itself. */
export function existingDatabasesWarning(context: Context): string | undefined {
  const state = stateOf(context);
  const names = [...state.dbs.values()]
    .filter((db) => db.options.replica === 1 && !followsMnodes(db))
    .map((db) => db.name);
  if (names.length === 0 || maxReplicas(context.cluster) < SAFE_REPLICA) return undefined;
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
