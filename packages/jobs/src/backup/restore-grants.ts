/** The grants of a restored database, supertable or table: `with grants`, or the remark that they are missing. */
import { GRANTS_MAX, TaosError, allows, rightsOf, withRights, type Grant } from '@tdnode/common';
import type { SdbRecord, TableGrant, UserState } from '@tdnode/contracts';
import {
  conditionOfGrant,
  coversSameRows,
  grantRecords,
  type SchemaState,
  type SdbState,
} from '@tdnode/mnode';
import { OriginalGrants } from './original-grants.ts';
import type { RestoreRequest } from './restore-database.ts';

/** The most users that a remark names. */
const NAMED_USERS = 3;

/** All grants of a user or limited token, once those on the original also apply to the copy. */
interface Extended {
  readonly user: UserState;
  readonly grants: readonly Grant[];
  readonly tableGrants: readonly TableGrant[];
  /** A condition names a tag that the backup lacks, or has under another name. */
  readonly hasUnfitCondition: boolean;
}

/** A restored table or view. */
interface Copy {
  readonly name: string;
  readonly schema?: SchemaState;
}

/** Returns the records, which must be proposed in the same event loop iteration, and adds to `remarks`. */
export function restoredGrants(
  state: SdbState,
  request: RestoreRequest,
  withGrants: boolean,
  remarks: string[],
): SdbRecord[] {
  const all = extendedGrants(state, request);
  const remark = (users: readonly Extended[], text: string): void => {
    if (users.length > 0) remarks.push(`the grants of ${namesOf(users)} ${text}`);
  };
  if (!withGrants) {
    remark(
      all,
      'are left out; to copy them from the original, end the restore statement with: with grants',
    );
    return [];
  }
  if (all.length === 0) remarks.push('there are no grants to copy');
  const fits = ({ grants, tableGrants }: Extended): boolean =>
    Math.max(grants.length, tableGrants.length) <= GRANTS_MAX;
  const copied = all.filter(fits);
  const tooMany = all.filter((one) => !fits(one));
  const unfit = copied.filter(({ hasUnfitCondition }) => hasUnfitCondition);
  remark(copied, 'are copied');
  remark(tooMany, `are left out, because a user can have only ${GRANTS_MAX}`);
  remark(unfit, 'name tags that differ in the backup: see show privileges');
  return copied.flatMap(({ user, ...grants }) => grantRecords(user, grants));
}

/** One entry for each user who lacks a grant on the copy. */
function extendedGrants(state: SdbState, request: RestoreRequest): Extended[] {
  const { point, name: db, isWhole } = request;
  const originals = new OriginalGrants(state, point);
  const onDatabase = isWhole ? originals.onDatabase() : undefined;
  let copies: ReadonlyMap<number | string, Copy> | undefined;
  return [...state.users.values()].flatMap((user) => {
    let { grants = [], tableGrants = [] } = user;
    const before = { grants, tableGrants };
    let hasUnfitCondition = false;
    const whole = onDatabase?.get(user.name);
    if (whole !== undefined) grants = including(grants, { ...whole, db }, (one) => one.db === db);
    for (const original of before.tableGrants) {
      const object = originals.objectOf(original);
      const copy = object === undefined ? undefined : (copies ??= copiesOf(request)).get(object);
      if (copy === undefined) continue;
      const grant = { ...original, db, table: copy.name };
      tableGrants = including(tableGrants, grant, (one) => coversSameRows(one, grant));
      if (grant.condition !== '' && copy.schema !== undefined)
        hasUnfitCondition ||=
          conditionOfGrant(grant, user.name, point.db, copy.schema) instanceof TaosError;
    }
    const isSame = grants === before.grants && tableGrants === before.tableGrants;
    return isSame ? [] : [{ user, grants, tableGrants, hasUnfitCondition }];
  });
}

/** By the result of `OriginalGrants.objectOf`. */
function copiesOf({ point, selection, isWhole }: RestoreRequest): Map<number | string, Copy> {
  const copies = new Map<number | string, Copy>();
  for (const schema of selection.schemas) copies.set(schema.uid, { name: schema.name, schema });
  for (const table of selection.tables) copies.set(table.uid, table);
  if (isWhole) for (const name of point.db.views.keys()) copies.set(name, { name });
  return copies;
}

/** Returns the same list if it has those rights already, as after a restore under the old name. */
function including<G extends Grant>(
  all: readonly G[],
  grant: G,
  isAlike: (other: G) => boolean,
): readonly G[] {
  const had = all.find(isAlike);
  if (had === undefined) return [...all, grant];
  if (rightsOf(grant).every((right) => allows(had, right))) return all;
  return all.with(all.indexOf(had), withRights(had, [...rightsOf(had), ...rightsOf(grant)]));
}

function namesOf(users: readonly Extended[]): string {
  const names = users.slice(0, NAMED_USERS).map(({ user }) => user.name);
  const others = users.length - names.length;
  return others === 0 ? names.join(', ') : `${names.join(', ')} and ${others} more`;
}
