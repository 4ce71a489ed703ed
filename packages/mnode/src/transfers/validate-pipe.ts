/** The checks of `create pipe` that need no connection to the target. */
import { TABLE_NAME_MAX, invalidOperation } from '@tdnode/common';
import { prefixOfPipe, printTableName, type CreatePipe } from '@tdnode/sql';
import { isColumnName } from '../catalog/column.ts';
import { refuseView, tableMeta } from '../catalog/tables.ts';
import { noSuchTable } from '../context.ts';
import { userSupertables, type DbState, type SchemaState } from '../sdb/db-state.ts';

const TAG_BYTES_MAX = 64;

/** Throws if the tag, the prefix or the rate is invalid. */
export function checkPipeOptions(pipe: Pick<CreatePipe, 'tag' | 'prefix' | 'rateKiB'>): void {
  const { tag, rateKiB = 1 } = pipe;
  if (tag !== undefined) {
    if (!isColumnName({ name: tag.name, quoted: true }))
      throw invalidOperation('invalid tag name', tag.name);
    const bytes = Buffer.byteLength(tag.value);
    if (bytes === 0 || bytes > TAG_BYTES_MAX)
      throw invalidOperation(
        'invalid tag value',
        `the value of ${tag.name} has ${bytes} bytes; expected 1 to ${TAG_BYTES_MAX}`,
      );
  }
  const prefix = prefixOfPipe(pipe);
  if (Buffer.byteLength(prefix) >= TABLE_NAME_MAX || /\p{Cc}/u.test(prefix))
    throw invalidOperation(
      'invalid prefix',
      `${JSON.stringify(prefix)} cannot begin a table name, which has at most ${TABLE_NAME_MAX} bytes and no control characters`,
    );
  if (rateKiB < 1)
    throw invalidOperation('invalid rate', `rate ${rateKiB}: expected at least 1 (KiB per second)`);
}

/** Throws if the supertable is missing, or if one that is copied uses the name of the pipe's tag. */
export function checkCopiedTables({ source, tag }: CreatePipe, db: DbState): void {
  const copied =
    source.what === 'stable' ? [requireSupertable(db, source.table.name)] : userSupertables(db);
  // In a circle, the pipe in the other direction has added the tag. The target checks each table.
  if (tag === undefined || db.feed.inflows.size > 0) return;
  for (const { name, schema } of copied)
    if ([...schema.columns, ...schema.tags].some((column) => column.name === tag.name))
      throw invalidOperation(
        'duplicated column names',
        `${printTableName({ db: db.name, name })} already has a tag or column ${tag.name}; give the pipe's tag another name`,
      );
}

function requireSupertable(db: DbState, name: string): SchemaState {
  const supertable = db.supertables.get(name);
  if (supertable !== undefined) return supertable;
  refuseView(db, name);
  const shown = printTableName({ db: db.name, name });
  if (tableMeta(db, name) === undefined) throw noSuchTable(shown);
  throw invalidOperation(
    'not a supertable',
    `${shown} is a table; copy its supertable or database`,
  );
}
