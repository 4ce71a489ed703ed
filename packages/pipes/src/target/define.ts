/** The call `define`. */
import { exactText, type Column, type TagValue } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { convertTag, permanentReason, type TableTags, type TagValues } from '@tdnode/taosc';
import type { Conflict, Definition, Layout, Sender } from '../protocol/calls.ts';
import { MISSING, schemaConflict, type Copies, type Copy } from './copies.ts';

/** Returns the tables that were left unchanged because of a conflict. */
export async function define(
  copies: Copies,
  { layout, tables, mode }: Definition,
): Promise<Conflict[]> {
  const state = await (mode === 'check'
    ? copies.compare(layout)
    : copies.grow(layout, { creates: true }));
  if (state.kind !== 'fits') return [schemaConflict(layout, state)];
  const schema = state.meta;
  const { found, conflicts } = await copies.find(
    schema,
    tables.map(({ name }) => name),
  );
  const taken = new Set(conflicts.map(({ name }) => name));
  const missing = new Map<string, TagValues>();
  const changes: TableTags[] = [];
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
    else {
      const ids = differingTags(copy, tags, mode).map(({ colId }) => colId);
      if (ids.length > 0)
        changes.push({ table: copy.meta, tags: new Map(ids.map((id) => [id, tags.get(id)!])) });
    }
  }
  await copies.tables.setTags(changes);
  return [...conflicts, ...(await create(copies, schema, missing))];
}

/** Returns the values that a copy must have, or why it cannot have them. */
function tagsOf(
  layout: Layout,
  values: readonly TagValue[],
  pipeTag: Sender['tag'],
  { schema }: TableMeta,
): TagValues | string {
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

function differingTags(
  { meta, tags }: Copy,
  wanted: TagValues,
  mode: Definition['mode'],
): Column[] {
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
  supertable: TableMeta,
  missing: ReadonlyMap<string, TagValues>,
): Promise<Conflict[]> {
  const named = new Map(Array.from(missing, ([name, tags]) => [copies.nameOf(name), tags]));
  try {
    await copies.tables.ensureChildTables(supertable, named);
    return [];
  } catch (error) {
    const reason = `the target refuses it: ${permanentReason(error)}`;
    return Array.from(missing.keys(), (table) => ({ name: table, reason }));
  }
}
