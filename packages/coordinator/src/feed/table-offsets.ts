/** Which vgroups' feeds have the rows of a table, and where these feeds end. */
import type { FeedLayout, FeedOffsets, TableMeta } from '@tdnode/contracts';
import type { SelectEnvironment } from '../select/select.ts';
import { startOffsets } from './feed-requests.ts';

/**
 * Stands in for the offset of a vgroup that cannot have rows of the table. That vgroup need not
 * keep its WAL for the reader.
 */
export const NOT_READ = Infinity;

type Environment = Pick<SelectEnvironment, 'mnode' | 'vnodes'>;

/**
 * The end offsets of the feeds of a table's or supertable's vgroups, and `NOT_READ` for the
 * database's other vgroups.
 */
export async function endOffsets(
  source: TableMeta,
  environment: Environment,
): Promise<FeedOffsets> {
  const { layout, wanted } = await vgroupsOf(source, environment);
  const vgroups = layout.vgroups.filter(({ vgId }) => wanted.has(vgId));
  const others = layout.vgroups.filter(({ vgId }) => !wanted.has(vgId));
  const ends = await startOffsets(environment.vnodes, { ...layout, vgroups }, 'latest');
  return [...ends, ...others.map(({ vgId }) => [vgId, NOT_READ] as const)];
}

/**
 * The vgroups whose feeds may have rows of a table or supertable. For a table, these are its own
 * vgroup and those that it was split from.
 */
export async function vgroupsOf(
  { db, name, kind, vgId }: TableMeta,
  { mnode }: Environment,
): Promise<{ readonly layout: FeedLayout; readonly wanted: ReadonlySet<number> }> {
  const layout = await mnode.feed.layout({ db });
  const parents = new Map(layout.vgroups.map((vgroup) => [vgroup.vgId, vgroup.parent]));
  if (kind === 'stable') return { layout, wanted: new Set(parents.keys()) };
  const [table] = await mnode.tables(db, [name]);
  // If a split between the two mnode calls moved the table to a vgroup that `layout` lacks, fall
  // back to the vgroup that the caller knows. The next call finds the new vgroup, which is then
  // read from its beginning.
  const own: number = table !== undefined && parents.has(table.vgId) ? table.vgId : vgId;
  const wanted = new Set<number>();
  for (let id = own; parents.has(id); id = parents.get(id)!) wanted.add(id);
  return { layout, wanted };
}
