/**
 * The grants on a restored database, supertable or table. A restore `with grants` copies them from
 * the original, and any other adds a remark that they are missing.
 */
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
import { viewFitOf, type ViewFit } from './view-grants.ts';

/** The most users that a remark names. */
const NAMED_USERS = 3;

/** The grants of a user or limited token. */
interface Grants {
  readonly grants: readonly Grant[];
  readonly tableGrants: readonly TableGrant[];
}

/** What a restore means for one user or limited token. */
interface Holder {
  readonly user: UserState;
  /**
   * The user's present grants, except those that would apply to a view that is restored under its
   * old name, and be `unsafe` there (see `ViewFit`).
   */
  readonly kept: Grants;
  /**
   * `kept`, plus the user's grants on the original, applied to the copy. Undefined if that adds no
   * right.
   */
  readonly extended: Grants | undefined;
  /** A condition names a tag that the backup lacks, or has under another name. */
  readonly hasUnfitCondition: boolean;
  /** The problems of the user's grants on the restored views. */
  readonly viewFits: ReadonlySet<ViewFit>;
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
  const all = holdersOf(state, request, withGrants);
  const remark = (users: readonly Holder[], text: string): void => {
    if (users.length > 0) remarks.push(`the grants of ${namesOf(users)} ${text}`);
  };
  const lacking = all.filter(({ extended }) => extended !== undefined);
  const copied = withGrants ? lacking.filter(({ extended }) => fitsLimit(extended!)) : [];
  if (withGrants && lacking.length === 0) remarks.push('there are no grants to copy');
  remark(copied, 'are copied');
  remark(
    lacking.filter((one) => !copied.includes(one)),
    withGrants
      ? `are left out, because a user can have only ${GRANTS_MAX}`
      : 'are left out; to copy them from the original, end the restore statement with: with grants',
  );
  remark(
    copied.filter(({ hasUnfitCondition }) => hasUnfitCondition),
    'name tags that differ in the backup: see show privileges',
  );
  remark(
    all.filter(({ viewFits }) => viewFits.has('unsafe')),
    'on views are left out where the backup lacks their sql security invoker: replace those views, and grant them again',
  );
  remark(
    all.filter(({ viewFits }) => viewFits.has('changed')),
    'on views apply to the definitions in the backup, which may show more than later ones: see show views',
  );
  return all.flatMap((one) => {
    if (copied.includes(one)) return grantRecords(one.user, one.extended!);
    return one.viewFits.has('unsafe') ? grantRecords(one.user, one.kept) : [];
  });
}

function fitsLimit({ grants, tableGrants }: Grants): boolean {
  return Math.max(grants.length, tableGrants.length) <= GRANTS_MAX;
}

/** One entry for each user whom the restore concerns. */
function holdersOf(state: SdbState, request: RestoreRequest, withGrants: boolean): Holder[] {
  const { point, name: db, isWhole } = request;
  const originals = new OriginalGrants(state, point);
  const onDatabase = isWhole ? originals.onDatabase() : undefined;
  return [...state.users.values()].flatMap((user) => {
    const { grants: ownGrants = [], tableGrants: ownTableGrants = [] } = user;
    const viewFits = new Set<ViewFit>();
    const safe: TableGrant[] = [];
    const kept: TableGrant[] = [];
    for (const grant of ownTableGrants) {
      const fit = viewFitOf(grant, originals, request);
      // If the database is restored under its old name, the grant applies again without being
      // copied.
      const returns = grant.db === db;
      if (fit !== 'fits' && (returns || withGrants)) viewFits.add(fit);
      if (fit !== 'unsafe') safe.push(grant);
      if (fit !== 'unsafe' || !returns) kept.push(grant);
    }
    let grants = ownGrants;
    let tableGrants: readonly TableGrant[] = kept;
    let hasUnfitCondition = false;
    const whole = onDatabase?.get(user.name);
    if (whole !== undefined) grants = including(grants, { ...whole, db }, (one) => one.db === db);
    for (const original of safe) {
      const object = originals.objectOf(original);
      const copy = object === undefined ? undefined : copyOf(request, object);
      if (copy === undefined) continue;
      const grant = { ...original, db, table: copy.name };
      tableGrants = including(tableGrants, grant, (one) => coversSameRows(one, grant));
      if (grant.condition !== '' && copy.schema !== undefined)
        hasUnfitCondition ||=
          conditionOfGrant(grant, user.name, point.db, copy.schema) instanceof TaosError;
    }
    const isSame = grants === ownGrants && tableGrants === kept;
    if (isSame && viewFits.size === 0) return [];
    const extended = isSame ? undefined : { grants, tableGrants };
    return {
      user,
      kept: { grants: ownGrants, tableGrants: kept },
      extended,
      hasUnfitCondition,
      viewFits,
    };
  });
}

/** `object` is a result of `OriginalGrants.objectOf`. */
function copyOf(
  { point, selection, isWhole }: RestoreRequest,
  object: number | string,
): Copy | undefined {
  if (typeof object === 'string')
    return isWhole && point.db.views.has(object) ? { name: object } : undefined;
  const schema = selection.schemas.find(({ uid }) => uid === object);
  return schema === undefined ? selection.tables.withUid(object) : { name: schema.name, schema };
}

/**
 * Adds `grant` to the list, merging its rights into an entry that `isAlike`. Returns `all` itself
 * if that has the rights already, as after a restore under the old name.
 */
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

function namesOf(users: readonly Holder[]): string {
  const names = users.slice(0, NAMED_USERS).map(({ user }) => user.name);
  const others = users.length - names.length;
  return others === 0 ? names.join(', ') : `${names.join(', ')} and ${others} more`;
}
