/** The call `define`. */
import { exactText, type Column, type TagValue } from '@tdnode/common';
import { taggedSupertable, type Change, type TableMeta } from '@tdnode/contracts';
import { convertTag } from '@tdnode/taosc';
import type { Conflict, Definition, Layout, Sender } from '../protocol/calls.ts';
import { MISSING, refusalOf, type Copies, type Copy } from './copies.ts';

/** Tag values by the id of the target's tag. */
type Tags = ReadonlyMap<number, TagValue>;

/** Returns the tables that were left unchanged because of a conflict. */
export async function define(
  copies: Copies,
  { layout, tables, mode }: Definition,
): Promise<Conflict[]> {
  const schema = await (mode === 'check'
    ? grownAlready(copies, layout)
    : copies.grow(layout, { creates: true }));
  if (typeof schema === 'string') return [{ name: layout.name, reason: schema }];
  const { found, conflicts } = await copies.find(
    schema,
    tables.map(({ name }) => name),
  );
  const taken = new Set(conflicts.map(({ name }) => name));
  const missing = new Map<string, Tags>();
  const changes: [TableMeta, Change][] = [];
  for (const { name, tags: values } of tables) {
    if (taken.has(name)) continue;
    const tags = tagsOf(layout, values, copies.sender.tag, schema);
    const copy = found.get(name);
    if (typeof tags === 'string') conflicts.push({ name, reason: tags });
    else if (mode === 'check') {
      const [other] = copy === undefined ? [] : differingTags(copy, tags, mode);
      if (copy === undefined) conflicts.push({ name, reason: MISSING });
      else if (other !== undefined) conflicts.push({ name, reason: `tag ${other.name} differs` });
    } else if (copy === undefined) missing.set(name, tags);
    else
      for (const { colId } of differingTags(copy, tags, mode))
        changes.push([
          copy.meta,
          { kind: 'setTag', uid: copy.meta.uid, colId, value: tags.get(colId)! },
        ]);
  }
  await copies.change(changes);
  return [...conflicts, ...(await create(copies, schema, missing))];
}

async function grownAlready(copies: Copies, layout: Layout): Promise<TableMeta | string> {
  const { meta, plan } = await copies.plan(layout);
  if (typeof plan === 'string') return plan;
  if (meta === undefined) return MISSING;
  return plan.length === 0 ? meta : `the target lacks the effect of ${plan[0]}`;
}

/** Returns the values that a copy must have, or why it cannot have them. */
function tagsOf(
  layout: Layout,
  values: readonly TagValue[],
  pipeTag: Sender['tag'],
  { schema }: TableMeta,
): Tags | string {
  const byName = new Map<string, TagValue | string>(
    layout.tags.map(({ name }, i) => [name, values[i] ?? null]),
  );
  if (pipeTag !== undefined) {
    const own = byName.get(pipeTag.name) ?? pipeTag.value;
    const text = own instanceof Uint8Array ? exactText(own) : String(own);
    if (text !== pipeTag.value)
      return `it has ${pipeTag.name} '${text}', which the pipe's tag would replace with '${pipeTag.value}'`;
    byName.set(pipeTag.name, text);
  }
  const tags = new Map<number, TagValue>();
  for (const tag of schema.tags) {
    if (!byName.has(tag.name)) continue;
    const converted = convertTag(byName.get(tag.name)!, tag);
    if ('reason' in converted) return converted.reason;
    tags.set(tag.colId, converted.value);
  }
  return tags;
}

function differingTags({ meta, tags }: Copy, wanted: Tags, mode: Definition['mode']): Column[] {
  return meta.schema.tags.filter(({ colId }, i) => {
    const [own, value] = [tags[i]!, wanted.get(colId)];
    if (value === undefined || (mode === 'fill' && own !== null)) return false;
    if (own instanceof Uint8Array && value instanceof Uint8Array)
      return Buffer.compare(own, value) !== 0;
    return String(own) !== String(value); // an integer may be a number or a bigint
  });
}

async function create(
  copies: Copies,
  { name, uid, schema }: TableMeta,
  missing: ReadonlyMap<string, Tags>,
): Promise<Conflict[]> {
  if (missing.size === 0) return [];
  const { database, session } = copies;
  const supertable = taggedSupertable(name, uid, schema);
  const tables = Array.from(missing, ([table, tags]) => ({
    name: copies.nameOf(table),
    tags: supertable.tagIds.map((id) => tags.get(id) ?? null),
  }));
  try {
    await database.environment.mnode.ensureChildTables(database.name, supertable, tables, session);
    return [];
  } catch (error) {
    const reason = refusalOf(error);
    return Array.from(missing.keys(), (table) => ({ name: table, reason }));
  }
}
