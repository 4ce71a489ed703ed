/** Keeps the meaning of grants when tags, or the tags of a table, are altered. */
import { invalidOperation, outsideGrants } from '@tdnode/common';
import type { SdbRecord, Session, TableGrant, TableMeta } from '@tdnode/contracts';
import type { AlterTableAction } from '@tdnode/sql';
import { stateOf, type Context } from '../context.ts';
import type { DbState, SchemaState } from '../sdb/db-state.ts';
import type { SdbState } from '../sdb/state.ts';
import { objectOfGrant } from '../sdb/table-grants.ts';
import { usesTag, withTagRenamed } from './grant-conditions.ts';
import { tablesInScope, type TestedTable } from './permitted-tables.ts';
import { TableRights } from './table-rights.ts';

/**
 * Returns the records that rename a tag in the conditions of grants. Throws if the action drops a
 * tag that a condition uses: a new tag with that name would be NULL in all tables, and so could
 * make the condition true for them all.
 */
export function followAlteredTag(
  state: SdbState,
  supertable: SchemaState,
  action: AlterTableAction,
): SdbRecord[] {
  if (action.kind !== 'dropTag' && action.kind !== 'renameTag') return [];
  const isConcerned = (grant: TableGrant): boolean => {
    const object = objectOfGrant(state, grant);
    return (
      object?.kind !== 'view' &&
      object?.schema === supertable &&
      usesTag(grant, supertable.schema, action.name)
    );
  };
  const users = [...state.users.values()].filter(({ tableGrants }) =>
    tableGrants?.some(isConcerned),
  );
  if (action.kind === 'dropTag') {
    if (users.length === 0) return [];
    const others = users.length === 1 ? '' : ` and ${users.length - 1} more`;
    throw invalidOperation(
      'tag is used by a grant',
      `a grant to ${users[0]!.name}${others} tests ${action.name}: revoke it first`,
    );
  }
  return users.map(({ name: user, tableGrants }) => ({
    kind: 'setTableGrants',
    user,
    grants: tableGrants!.map((grant) =>
      isConcerned(grant) ? withTagRenamed(grant, action.name, action.newName) : grant,
    ),
  }));
}

/** Throws MND_NO_RIGHTS if new tags would take a table out of what its user may write to. */
export async function requireStillWritable(
  context: Context,
  db: DbState,
  table: TableMeta & Required<Pick<TestedTable, 'newTags'>>,
  { user }: Session,
): Promise<void> {
  const rights = new TableRights(stateOf(context), db, [user]);
  const scope = rights.scopeOf(db.schemaByUid.get(table.schemaUid)!, 'write');
  const uids = await tablesInScope(context, db, scope, [table]);
  if (!uids.has(table.uid)) throw outsideGrants(table, 'changed');
}
