/**
 * The fields and tags of measurements, and the translation between the names in a statement and the
 * stored ones. Pure.
 */
import type { Schema } from '@tdnode/common';
import {
  PLACEHOLDER_TAG,
  POLICY_TAG,
  kindOf,
  qualifiedName,
  sentName,
  type FieldKind,
} from '@tdnode/coordinator';
import type { Expression, Select } from './syntax.ts';

/** The fields and tags of a source, by their stored names. */
export interface Names {
  readonly fields: ReadonlyMap<string, FieldKind>;
  readonly tags: readonly string[];
}

/** Whether TDnode adds a tag of this name for its own use. */
export function isInternalTag(name: string): boolean {
  return name === PLACEHOLDER_TAG || name === POLICY_TAG;
}

/** The fields and tags of a supertable, without the tags that TDnode adds. */
export function namesOfSchema({ columns, tags }: Schema): Names {
  return {
    fields: new Map(columns.slice(1).map((column) => [column.name, kindOf(column)])),
    tags: tags.map(({ name }) => name).filter((name) => !isInternalTag(name)),
  };
}

/** A stored name as results show it. */
export function shownName(stored: string): string {
  const asTag = sentName(stored, 'tag');
  return asTag === stored ? sentName(stored, 'field') : asTag;
}

/**
 * The statement with stored names. A name that is both means the field, as in InfluxDB, unless it
 * is cast to `tag` or grouped by.
 */
export function withStoredNames(select: Select, names: Names): Select {
  const { items, where, tags } = select;
  return {
    ...select,
    items: items.map((item) => ({ ...item, expression: storedExpression(item.expression, names) })),
    where: where && storedExpression(where, names),
    tags:
      tags === '*'
        ? tags
        : tags.map((tag) => (typeof tag === 'string' ? storedName(tag, 'tag', names) : tag)),
  };
}

/** Like `withStoredNames`, for one expression. */
export function storedExpression(expression: Expression, names: Names): Expression {
  switch (expression.kind) {
    case 'reference':
      return { ...expression, name: storedName(expression.name, expression.cast, names) };
    case 'binary':
      return {
        ...expression,
        left: storedExpression(expression.left, names),
        right: storedExpression(expression.right, names),
      };
    case 'call':
      return { ...expression, args: expression.args.map((one) => storedExpression(one, names)) };
    default:
      return expression;
  }
}

function storedName(name: string, cast: string | undefined, { fields, tags }: Names): string {
  const asField = qualifiedName(name, 'field');
  if (cast !== 'tag' && (fields.has(name) || fields.has(asField)))
    return fields.has(name) ? name : asField;
  const asTag = qualifiedName(name, 'tag');
  return !tags.includes(name) && tags.includes(asTag) ? asTag : name;
}
