/**
 * Finds or creates the child tables of series, for every interface that writes by tags. See
 * docs/internals/protocols/series.md.
 */
import { ErrorCode, TaosError, tableLimitText, userOfLogin, vectorValue } from '@tdnode/common';
import {
  Level,
  type MnodeService,
  type SeriesGroup,
  type SeriesRequest,
  type SeriesTable,
  type TableMeta,
  type WantedSeries,
} from '@tdnode/contracts';

/** The dependencies of `ensureSeries`. */
export interface SeriesEnvironment {
  readonly mnode: MnodeService;
  readonly featureLevel: () => number;
}

/** The maximum number of series in one call, because the mnode creates them in one step. */
const SERIES_PER_CALL = 5000;

/** Whether the cluster finds tables by their tags, and its vnodes check those of a write. */
export function findsByTags({ featureLevel }: Pick<SeriesEnvironment, 'featureLevel'>): boolean {
  return featureLevel() >= Level.seriesByTags;
}

/** Returns one entry per series, in the order of the groups. The caller writes rows next. */
export async function ensureSeries(
  environment: SeriesEnvironment,
  request: SeriesRequest,
): Promise<SeriesTable[]> {
  const { mnode } = environment;
  const tables: SeriesTable[] = [];
  for (const groups of inCalls(request.groups)) {
    const part = { ...request, groups };
    const finding = findsByTags(environment)
      ? mnode.ensureSeries(part, true)
      : ensureByName(mnode, part);
    for (const table of await finding) tables.push(table);
  }
  return tables;
}

function* inCalls(groups: readonly SeriesGroup[]): Generator<SeriesGroup[]> {
  let call: SeriesGroup[] = [];
  let room = SERIES_PER_CALL;
  for (const group of groups) {
    for (let from = 0; from < group.series.length;) {
      const series = group.series.slice(from, from + room);
      call.push({ ...group, series });
      from += series.length;
      room -= series.length;
      if (room > 0) continue;
      yield call;
      call = [];
      room = SERIES_PER_CALL;
    }
  }
  if (call.length > 0) yield call;
}

/**
 * The fallback during an upgrade: a series' table is found by its name, and not by its tags.
 * Concurrent writes may then exceed `maxTables`.
 */
async function ensureByName(mnode: MnodeService, request: SeriesRequest): Promise<SeriesTable[]> {
  const { db, groups, session } = request;
  const refused = await overLimit(mnode, request);
  const ensureGroup = async (group: SeriesGroup): Promise<SeriesTable[]> => {
    const { supertable: name, uid, tags, series } = group;
    const tagged = { name, uid, tagIds: tags.map(({ colId }) => colId) };
    const ensure = (): Promise<TableMeta[]> => {
      const allowed = series.filter((one) => !refused.has(one.name));
      return mnode.ensureChildTables(db, tagged, allowed, session, true);
    };
    const metas = await ensure().catch(async (error: unknown) => {
      if (!(error instanceof TaosError) || error.code !== ErrorCode.MND_INVALID_TABLE_TYPE)
        throw error;
      // Views have some of the names. The other series still get their tables.
      const found = await mnode.lookUp(db, namesOf(series));
      for (const view of found?.views ?? []) refused.set(view.name, { kind: 'view' });
      return ensure();
    });
    const byName = new Map(metas.map((meta) => [meta.name, meta]));
    return series.map((one) => refused.get(one.name) ?? tableOf(byName.get(one.name)!, uid));
  };
  return (await Promise.all(groups.map(ensureGroup))).flat();
}

function tableOf({ kind, uid, vgId, schemaUid }: TableMeta, supertableUid: number): SeriesTable {
  const isChild = kind === 'child' && schemaUid === supertableUid;
  return isChild ? { kind: 'table', uid, vgId } : { kind: 'otherTable' };
}

/** The new tables that `maxTables` refuses, by name. */
async function overLimit(
  mnode: MnodeService,
  request: SeriesRequest,
): Promise<Map<string, SeriesTable>> {
  const { db, groups, maxTables } = request;
  if (maxTables === undefined) return new Map();
  const names = groups.flatMap(({ series }) => namesOf(series));
  const room = Math.max(0, maxTables - (await countTables(mnode, request)));
  if (names.length <= room) return new Map();
  const existing = await mnode.tables(db, names);
  const missing = names.filter((_, i) => existing[i] === undefined);
  return new Map(missing.slice(room).map((name) => [name, { kind: 'overLimit' }]));
}

async function countTables(mnode: MnodeService, { db, session }: SeriesRequest): Promise<number> {
  const result = await mnode.execute('show databases', session);
  if (result.kind !== 'rows') return 0;
  const column = (name: string): number => result.columns.findIndex((one) => one.name === name);
  for (const { rows, columns } of result.batches)
    for (let row = 0; row < rows; row++) {
      const name = vectorValue(columns[column('name')]!, row);
      if (name instanceof Uint8Array && Buffer.from(name).toString() === db)
        return Number(vectorValue(columns[column('ntables')]!, row));
    }
  return 0;
}

function namesOf(series: readonly WantedSeries[]): string[] {
  return series.map(({ name }) => name);
}

/** The mnode's response for a series that gets no table. */
export type RefusedSeries = Exclude<SeriesTable, { kind: 'table' }>;

/** Why a series has no table. */
export function refusalOf(
  refused: RefusedSeries,
  { db, maxTables, session }: SeriesRequest,
  supertable: string,
  name: string,
): string {
  switch (refused.kind) {
    case 'overLimit':
      return `too many series: database "${db}" may have ${maxTables} tables (smlMaxSeries)`;
    case 'overUserLimit':
      return tableLimitText(userOfLogin(session.user), refused.maxTables);
    case 'overMemory':
      return refused.reason;
    case 'view':
      return `"${name}" is a view`;
    case 'forbidden':
      return forbiddenSeries(supertable);
    case 'otherTable':
      return `table "${name}" exists, and is not a child table of "${supertable}"`;
  }
}

/** Why a series outside the user's grants is refused. */
export function forbiddenSeries(supertable: string): string {
  return `no grant of the user covers these tags of "${supertable}": see show privileges`;
}
