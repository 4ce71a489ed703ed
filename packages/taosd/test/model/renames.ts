/** The renames of the model test. Statements of other clients fail until the model has the new name. */
import { until } from '@tdnode/testkit';
import type { Client } from './client.ts';
import { tablePrefix, type Entity, type Supertable, type Table } from './model.ts';

/** A rename may have to wait for a restart and for a backup. */
const SETTLE_MS = 240_000;

interface Rename {
  readonly object: Pick<Entity, 'name' | 'isRenaming'>;
  readonly prefix: string;
  /** These are computed for each attempt, since the database may be renamed meanwhile. */
  readonly target: () => string;
  readonly listing: () => string;
}

/** Renames one of `tables`, also beside a topic or a pipe. */
export async function renameTable(
  client: Client,
  { db }: Supertable,
  tables: readonly Table[],
): Promise<boolean | undefined> {
  const table = client.dice.pick(tables);
  if (table === undefined) return undefined;
  return rename(client, {
    object: table,
    prefix: tablePrefix(client.id),
    target: () => `table ${db.name}.${table.name}`,
    listing: () => `show ${db.name}.tables`,
  });
}

/** Renames the supertable, whose copy must follow. */
export function renameSupertable(client: Client, st: Supertable): Promise<boolean | undefined> {
  return rename(client, {
    object: st,
    prefix: 's',
    target: () => `stable ${st.path}`,
    listing: () => `show ${st.db.name}.stables`,
  });
}

/** Renames the supertable's database, if it is the one for that. */
export async function renameDatabase(
  client: Client,
  { db }: Supertable,
): Promise<boolean | undefined> {
  if (!db.isRenamed) return undefined;
  return rename(client, {
    object: db,
    prefix: 'renamed',
    target: () => `database ${db.name}`,
    listing: () => 'show databases',
  });
}

/** Repeats the statement until the old name is gone, so that no attempt can take effect later. */
async function rename(
  client: Client,
  { object, prefix, target, listing }: Rename,
): Promise<boolean | undefined> {
  if (object.isRenaming) return undefined;
  object.isRenaming = true;
  const newName = `${prefix}${client.model.nextId()}`;
  let isAcknowledged = false;
  await until(async () => {
    isAcknowledged = await client.execute(`alter ${target()} rename to ${newName}`);
    if (isAcknowledged) return true;
    const listed = await client.query(listing());
    return listed?.every(([name]) => name !== object.name) === true;
  }, SETTLE_MS);
  object.name = newName;
  object.isRenaming = false;
  return isAcknowledged;
}
