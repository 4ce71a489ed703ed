/** Which vgroups' feeds have the rows of a table, and where these feeds end. */
import type { FeedLayout, FeedOffsets, TableMeta } from '@tdnode/contracts';
import type { SelectEnvironment } from '../select.ts';
import { startOffsets } from './feed-requests.ts';

/** The offset of a vgroup that cannot have rows of the table, and need not keep its WAL. */
export const NOT_READ = Infinity;

type Environment = Pick<SelectEnvironment, 'mnode' | 'vnodes'>;

/** The offsets at the end of the feeds of a table's or supertable's vgroups. */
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
  // If a split happened between the two calls, the new vgroup is read from its beginning next time.
  const own: number = table !== undefined && parents.has(table.vgId) ? table.vgId : vgId;
  const wanted = new Set<number>();
  for (let id = own; parents.has(id); id = parents.get(id)!) wanted.add(id);
  return { layout, wanted };
}
