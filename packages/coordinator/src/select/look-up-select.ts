/** Looks up the names in a select with the rights of its user, and expands its views. */
import {
  ErrorCode,
  TaosError,
  userOfLogin,
  yieldToEventLoop,
  type NeededRight,
} from '@tdnode/common';
import {
  BUILD_LEVEL,
  Level,
  type MnodeService,
  type Session,
  type ViewDefinition,
} from '@tdnode/contracts';
import { expandViews, tableUseKey, tablesOf, type SelectStatement } from '@tdnode/sql';
import {
  forWholeDatabases,
  lookUpFor,
  type UserLookup,
  type UserTables,
} from '../access/user-tables.ts';
import type { SelectCatalog } from '../catalog/select-catalog.ts';
import { migratedViews } from './unmigrated.ts';

/** Where metadata comes from, and for whom. */
export interface MetadataSource {
  readonly mnode: MnodeService;
  readonly featureLevel?: () => number;
  /** Without it, every select asks the mnode, and goes to all vgroups. */
  readonly catalog?: SelectCatalog | undefined;
  /** A view that is planned only for its columns. It hides what is stored under its name. */
  readonly described?: PlacedView;
  /** The table of an `update` or `delete`, and the rights that it needs in place of `read`. */
  readonly changed?: ChangedTable;
  /** The caller has checked the rights on whole databases, or supplies the table itself. */
  readonly skipsRights?: true;
}

/** The cache that a select may use. Corrections and stored statements ask the mnode. */
export function catalogOf({
  catalog,
  changed,
  skipsRights,
}: MetadataSource): SelectCatalog | undefined {
  return changed === undefined && !skipsRights ? catalog : undefined;
}

/** See `MetadataSource.changed`. */
export interface ChangedTable {
  readonly db: string | undefined;
  readonly name: string;
  readonly rights: readonly NeededRight[];
}

/** A view and its database. */
export interface PlacedView extends Omit<ViewDefinition, 'user' | 'created'> {
  readonly db: string;
  /** It is checked before it is stored. */
  readonly isNew?: boolean;
  /** The `readers` of its tables. */
  readonly readers?: readonly string[] | undefined;
}

/** Names of one database that are looked up with the same rights. */
interface NameGroup {
  readonly db: string;
  readonly names: string[];
  /** See `FromTable`. */
  readonly readers: readonly string[] | undefined;
  readonly rights: readonly NeededRight[];
}

/** A select whose names have been looked up. */
export interface LookedUpSelect {
  /** With subqueries in place of views. */
  readonly statement: SelectStatement;
  readonly views: readonly PlacedView[];
  /** `found` is undefined for a database that the mnode does not have. */
  readonly byDatabase: readonly (NameGroup & { readonly found: UserTables | undefined })[];
  /** Whether a grant on a table or view was needed for any of its names. */
  readonly isLimited: boolean;
}

const READ: readonly NeededRight[] = ['read'];

/** Expands one level of views in each round. Throws MND_NO_RIGHTS for what the user may not read. */
export async function lookUpSelect(
  written: SelectStatement,
  session: Session,
  source: MetadataSource,
): Promise<LookedUpSelect> {
  const views = new Map<string, PlacedView>();
  const { described } = source;
  if (described !== undefined && (await hidesStored(described, session, source)))
    views.set(tableUseKey(described.db, described.name), described);
  let isLimited = false;
  for (let statement = written; ;) {
    const known = views.size;
    if (known > 0) {
      if (statement !== written) await yieldToEventLoop();
      statement = expandViews(written, session.db, (...use) => views.get(tableUseKey(...use)));
    }
    const byDatabase: LookedUpSelect['byDatabase'][number][] = [];
    for (const group of nameGroupsOf(statement, session, source)) {
      const { db, readers } = group;
      const { found, isLimited: isOwnLimited } = await lookUpGroup(group, session, source);
      isLimited ||= isOwnLimited || readers !== undefined;
      byDatabase.push({ ...group, found });
      for (const [at, view] of found?.views?.entries() ?? []) {
        const inner = readersWithin(view, readers, found!.viewReaders?.[at], session);
        views.set(tableUseKey(db, view.name, readers), { ...view, db, readers: inner });
      }
    }
    if (views.size > known) continue;
    const mayBeOld = known > 0 && (source.featureLevel?.() ?? BUILD_LEVEL) < Level.migratedForms;
    const migrated = mayBeOld ? migratedViews(views, byDatabase) : undefined;
    if (migrated !== undefined)
      statement = expandViews(written, session.db, (...use) => migrated.get(tableUseKey(...use)));
    return { statement, views: [...views.values()], byDatabase, isLimited };
  }
}

/**
 * Whether the described view hides the stored one of its name. For a user with grants on tables it
 * does not, because only the mnode's lookup knows whether a grant opens that view.
 */
async function hidesStored(
  { isNew = false }: PlacedView,
  { user }: Session,
  { mnode }: MetadataSource,
): Promise<boolean> {
  return isNew || (await mnode.user(user)).tableGrants === undefined;
}

async function lookUpGroup(
  { db, names, readers, rights }: NameGroup,
  { user }: Session,
  source: MetadataSource,
): Promise<UserLookup> {
  const { mnode, skipsRights } = source;
  if (skipsRights)
    return { found: await forWholeDatabases(mnode).lookUp(db, names), isLimited: false };
  const catalog = catalogOf(source);
  await catalog?.confirm();
  try {
    return await lookUpFor(mnode, { logins: readers ?? [user], rights }, db, names, catalog);
  } catch (error) {
    const isOwnerGone =
      readers !== undefined &&
      error instanceof TaosError &&
      error.code === ErrorCode.MND_INVALID_USER;
    if (!isOwnerGone) throw error;
    throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
      detail: `a granted view is read with its owner's rights, but ${error.detail}: run create or replace view`,
    });
  }
}

/**
 * Returns the logins whose rights are needed within a view, or undefined for those of the session.
 * - Within a granted view, a nested view also needs the rights of its own owner. Otherwise a user
 *   who may replace the inner view could read all that the outer view's owner may.
 * - A nested view with `sql security invoker` needs those of the session's user instead of its
 *   owner's, so that no view around it can widen what it shows.
 */
function readersWithin(
  view: ViewDefinition,
  outer: readonly string[] | undefined,
  lent: readonly string[] | undefined,
  { user }: Session,
): readonly string[] | undefined {
  const own = view.isInvoker === true ? userOfLogin(user) : view.user;
  if (outer !== undefined) return [...new Set([...(lent ?? outer), own])];
  return lent?.some((login) => login !== user) === true ? lent : undefined;
}

function nameGroupsOf(
  statement: SelectStatement,
  session: Session,
  { changed }: MetadataSource,
): Iterable<NameGroup> {
  const groups = new Map<string, NameGroup>();
  for (const { db = session.db, name, readers } of tablesOf(statement)) {
    if (db === undefined)
      throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
        detail: `no database is selected for ${name}: run use <database>, or write db.${name}`,
      });
    const isChanged =
      readers === undefined && changed?.name === name && (changed.db ?? session.db) === db;
    const key = tableUseKey(db, isChanged ? name : '', readers);
    const rights = isChanged ? changed.rights : READ;
    groups.getOrInsert(key, { db, names: [], readers, rights }).names.push(name);
  }
  return groups.values();
}
