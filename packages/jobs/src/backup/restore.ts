/** `restore`: finds the restore points, builds all vgroups, and makes everything visible with one batch of records. */
import type { Repository } from '@tdnode/backup';
import { ErrorCode, SqlType, TaosError, invalidOperation, timeZone } from '@tdnode/common';
import type { SdbRecord, Session } from '@tdnode/contracts';
import { decodeBatch, encodeBatch, requireFreeDbName, stateOf, type Context } from '@tdnode/mnode';
import { convertInserted, type Literal, type Restore } from '@tdnode/sql';
import type { Job, NewJob } from '../jobs.ts';
import { NewVgroups } from '../vgroups/new-vgroups.ts';
import type { Backups } from './backups.ts';
import { DatabaseRestore, type RestoreRequest } from './restore-database.ts';
import { selectAll, selectOne } from './restore-plan.ts';
import { RestorePoint, chooseBackup, timeText, type PointInTime } from './restore-point.ts';

/** The batch must fit into one replication frame. */
const BATCH_BYTES_MAX = 40 * 1024 * 1024;
/** Every cluster creates its own monitor database, unless `monitor` is 0. */
const MONITOR_DATABASE = 'log';

interface Restoring {
  readonly context: Context;
  readonly backups: Backups;
  readonly job: Job;
  readonly repository: Repository;
  readonly wanted: PointInTime;
}

/** What one statement restores. */
interface RestoreWork {
  readonly orders: readonly RestoreRequest[];
  /** The records of users. Existing users are left unchanged. */
  readonly users?: readonly SdbRecord[];
  readonly remarks?: readonly string[];
}

/**
 * Returns the job for a `restore` statement. Throws the errors that can be detected without reading
 * the target.
 */
export function restoreJob(
  context: Context,
  backups: Backups,
  statement: Restore,
  session: Session,
): Pick<NewJob, 'databases' | 'run'> {
  const { object, newName, backupId } = statement;
  const wanted = { backupId, until: statement.until && timeOf(context, statement.until, session) };
  const jobOf = (
    databases: string[] | undefined,
    find: (r: Restoring) => Promise<RestoreWork>,
  ): Pick<NewJob, 'databases' | 'run'> => ({
    databases,
    run: async (job) => {
      const restoring = {
        context,
        backups,
        job,
        wanted,
        repository: await backups.repository(job.signal),
      };
      return restore(restoring, await find(restoring));
    },
  });
  if (object === undefined) return jobOf(undefined, findCluster);
  if (object.what === 'database') {
    const name = newName?.name ?? object.name;
    requireFreeDbName(context, name);
    return jobOf([object.name, name], async (r) => ({
      orders: [await findDatabase(r, object.name, name)],
    }));
  }
  const from = object.db ?? session.db;
  if (from === undefined)
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
      detail: 'no database is in use; name one: db.table',
    });
  const name = newName?.db ?? from;
  const table = {
    name: object.name,
    newName: newName?.name ?? object.name,
    isSupertable: object.what === 'stable',
  };
  return jobOf([from, name], async (restoring) => {
    const point = await readPoint(restoring, from);
    const target = stateOf(context).dbs.get(name);
    return {
      orders: [
        { point, name, target, isWhole: false, selection: selectOne(point.db, table, target) },
      ],
    };
  });
}

function timeOf({ clock }: Context, literal: Literal, session: Session): number | 'latest' {
  if (literal.text.toLowerCase() === 'latest') return 'latest';
  const column = { colId: 0, name: 'until', type: SqlType.TIMESTAMP, bytes: 8 };
  const zone = timeZone(session.timezone);
  const time = convertInserted(literal, column, { zone, precision: 'ms', nowMs: clock.now() });
  if (time.reason === undefined && typeof time.value === 'number') return time.value;
  throw invalidOperation(
    'invalid timestamp',
    `until '${literal.text}' is not a time such as '2024-03-30 14:05:00', nor 'latest'`,
  );
}

async function readPoint(
  { backups, job, repository, wanted }: Restoring,
  db: string,
): Promise<RestorePoint> {
  job.message = `reading the catalog of ${db}`;
  if (wanted.until !== undefined) await backups.archiveNow(db);
  return RestorePoint.read(repository, await chooseBackup(repository, db, wanted), wanted.until);
}

async function findDatabase(
  restoring: Restoring,
  db: string,
  name: string,
): Promise<RestoreRequest> {
  const point = await readPoint(restoring, db);
  return { point, name, target: undefined, isWhole: true, selection: selectAll(point.db) };
}

async function findCluster(restoring: Restoring): Promise<RestoreWork> {
  const { context, repository, wanted } = restoring;
  const { backupId, until } = wanted;
  const backup = (await repository.clusterBackups()).findLast(
    ({ id, takenAt }) => (backupId ?? id) === id && (typeof until !== 'number' || takenAt <= until),
  );
  if (backup === undefined)
    throw invalidOperation(
      'restore failed',
      'the target has no such backup of a cluster; see show backups',
    );
  const hasMonitor = stateOf(context).dbs.has(MONITOR_DATABASE);
  const names = backup.databases.filter((db) => !(hasMonitor && db === MONITOR_DATABASE));
  for (const db of names) requireFreeDbName(context, db);
  const orders: RestoreRequest[] = [];
  // With a time, a later backup of a single database may be nearer to it.
  const own = { until, backupId: until === undefined ? backup.id : backupId };
  for (const db of names) orders.push(await findDatabase({ ...restoring, wanted: own }, db, db));
  const remarks =
    names.length < backup.databases.length
      ? [`the existing database ${MONITOR_DATABASE} is kept`]
      : [];
  return { orders, users: decodeBatch(await repository.readAll(backup.users)), remarks };
}

async function restore({ context, job }: Restoring, work: RestoreWork): Promise<string> {
  const restores = work.orders.map((order) => new DatabaseRestore(context, job, order));
  const building = new NewVgroups(context, job);
  try {
    for (const one of restores) await one.build(building);
    const users = newUsers(context, work.users ?? []);
    const records = [...restores.flatMap((one) => one.records()), ...users];
    if (encodeBatch(records).length > BATCH_BYTES_MAX)
      throw invalidOperation(
        'restore failed',
        'too many tables for one statement; restore the databases or supertables one by one',
      );
    if (records.length > 0) await building.commit(records);
    if (users.length > 0) context.notify({ db: '', table: undefined });
  } finally {
    await building.close();
  }
  job.doneBytes = job.totalBytes;
  const results = work.orders.map(
    ({ name, point }, i) =>
      `${restores[i]!.tables} tables of ${name} as of ${timeText(point.time)}, from backup ${point.backup.id}`,
  );
  return [...results, ...restores.flatMap(({ remarks }) => remarks), ...(work.remarks ?? [])].join(
    '; ',
  );
}

function newUsers(context: Context, records: readonly SdbRecord[]): SdbRecord[] {
  const { users } = stateOf(context);
  return records.filter((record) => {
    if (record.kind === 'putUser') return !users.has(record.user.name);
    return 'user' in record && !users.has(record.user);
  });
}
