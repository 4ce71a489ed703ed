/** The tag values of copies. Pure. */
import { exactText, type Column, type TagValue } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { convertTag, type TagValues } from '@tdnode/coordinator';
import type { Layout, Sender } from '../protocol/calls.ts';
import type { TaggedTable } from './copies.ts';

/** A tag whose value at the target is not the sender's. */
export interface TagDifference {
  readonly tag: Column;
  readonly own: TagValue;
  readonly sent: TagValue;
}

/** Returns the values that a copy must have, or why it cannot have them. */
export function tagsOf(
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

/** Compares the tags that `wanted` has. */
export function differingTags({ meta, tags }: TaggedTable, wanted: TagValues): TagDifference[] {
  return meta.schema.tags.flatMap((tag, i) => {
    const own = tags[i]!;
    const sent = wanted.get(tag.colId);
    return sent === undefined || isSame(own, sent) ? [] : { tag, own, sent };
  });
}

function isSame(own: TagValue, sent: TagValue): boolean {
  if (own instanceof Uint8Array && sent instanceof Uint8Array)
    return Buffer.compare(own, sent) === 0;
  if (own === null || sent === null) return own === sent;
  return String(own) === String(sent); // an integer may be a number or a bigint
}
