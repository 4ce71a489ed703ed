/** The fields and tags of a measurement as values. Pure. */
import { isOverflowTag, SqlType, type Column, type Schema } from '@tdnode/common';
import { kindOf, sentName } from '@tdnode/coordinator';
import { isInternalTag } from '../names.ts';
import { MEASUREMENT_KEY } from './condition.ts';
import { NULL, quoted, tagText, type Value } from './values.ts';

/** A stored column, with its name as SQL. */
export function fieldValue(column: Column, sql: string): Value {
  const kind = kindOf(column);
  if (column.type === SqlType.TIMESTAMP)
    return { sql: `cast(${sql} as bigint)`, kind, native: sql };
  return { sql, kind };
}

/**
 * The tag of a stored name; NULL if no series can have it. As in remote read, a series that lacks
 * the tag may have a label of that name in `OVERFLOW_TAG`.
 */
export function tagValue(name: string, { tags }: Schema, sqlOf: (tag: Column) => string): Value {
  const tag = tags.find((one) => one.name === name);
  const own = tag === undefined ? NULL : storedTag(tag, sqlOf(tag));
  const overflow = tags.find(isOverflowTag);
  if (overflow === undefined || overflow === tag) return own;
  // These names have a meaning of their own.
  if (isInternalTag(name) || name === MEASUREMENT_KEY) return own;
  const label = (sent: string): string => `label_value(${sqlOf(overflow)}, ${quoted(sent)})`;
  // Without a tag, `a::tag` is a label's own name, or that of `a` in another measurement.
  const first = tag === undefined ? label(name) : tagText(own);
  const second = label(sentName(name, 'tag'));
  const sql = first === second ? first : `coalesce(${first}, ${second})`;
  return { sql, kind: 'string', isTag: true, native: own.native };
}

function storedTag(tag: Column, sql: string): Value {
  const kind = kindOf(tag);
  return { sql, kind, isTag: true, native: kind === 'string' ? undefined : sql };
}
