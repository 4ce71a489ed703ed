/** Decides how a table of the target must grow to take the sender's rows. Pure. */
import {
  COLUMNS_MAX,
  ROW_BYTES_MAX,
  SqlType,
  TAGS_MAX,
  declaredType,
  rowBytes,
} from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import type { Layout, PipeColumn, Sender } from '../protocol/calls.ts';

/** The longest value of a pipe's tag. */
const PIPE_TAG_BYTES = 64;

const KINDS = { stable: 'supertable', normal: 'normal table', child: 'child table' } as const;

/** The statements to run, or why no statements would do. */
export type SchemaPlan = readonly string[] | string;

type Existing = Pick<TableMeta, 'kind' | 'schema'>;

/** Adds the pipe's tag to a supertable that lacks it. A text tag of the target keeps its type. */
export function withPipeTag(layout: Layout, tag: Sender['tag'], existing?: Existing): Layout {
  const isIt = ({ name }: PipeColumn): boolean => name === tag?.name;
  if (tag === undefined || !layout.isSupertable || layout.tags.some(isIt)) return layout;
  const type = existing?.schema.tags.find(isIt)?.type;
  const { name, value } = tag;
  const added =
    type === SqlType.NCHAR
      ? { name, type, bytes: Array.from(value).length }
      : {
          name,
          type: SqlType.BINARY,
          bytes: type === undefined ? PIPE_TAG_BYTES : Buffer.byteLength(value),
        };
  return { ...layout, tags: [...layout.tags, added] };
}

/** Plans for `table`, which is a quoted name. Nothing is ever removed, narrowed or converted. */
export function planSchema(table: string, layout: Layout, existing?: Existing): SchemaPlan {
  if (existing === undefined) {
    const tags = layout.isSupertable ? ` tags (${declared(layout.tags)})` : '';
    const create = `create table if not exists ${table} (${declared(layout.columns)})${tags}`;
    return brokenLimit(layout) ?? [create];
  }
  const { kind, schema } = existing;
  if (kind !== (layout.isSupertable ? 'stable' : 'normal'))
    return `the target's ${table} is a ${KINDS[kind]}`;
  const [time, ownTime] = [layout.columns[0]?.name, schema.columns[0]!.name];
  if (time !== ownTime) return `its timestamp is named ${time}, but ${ownTime} at the target`;
  const grown = { column: byName(schema.columns), tag: byName(schema.tags) };
  const statements: string[] = [];
  for (const [role, other] of [
    ['column', 'tag'],
    ['tag', 'column'],
  ] as const)
    for (const wanted of layout[`${role}s`]) {
      const { name } = wanted;
      const own = grown[role].get(name);
      if (grown[other].has(name)) return `${role} ${name} is a ${other} at the target`;
      if (own !== undefined && own.type !== wanted.type)
        return `${role} ${name} is ${declaredType(wanted)}, but ${declaredType(own)} at the target`;
      if (own !== undefined && own.bytes >= wanted.bytes) continue;
      grown[role].set(name, wanted);
      statements.push(
        `alter table ${table} ${own ? 'modify' : 'add'} ${role} ${declared([wanted])}`,
      );
    }
  if (statements.length === 0) return statements;
  return (
    brokenLimit({ columns: [...grown.column.values()], tags: [...grown.tag.values()] }) ??
    statements
  );
}

/** Checked in advance, so that no statement runs unless all can. */
function brokenLimit({ columns, tags }: Pick<Layout, 'columns' | 'tags'>): string | undefined {
  if (tags.length > 1 && tags.some(({ type }) => type === SqlType.JSON))
    return 'a JSON tag must be the only tag, so it needs a pipe with a prefix and without a tag';
  if (tags.length > TAGS_MAX || columns.length + tags.length > COLUMNS_MAX)
    return `the target would have ${columns.length} columns and ${tags.length} tags, and allows ${TAGS_MAX} tags and ${COLUMNS_MAX} in all`;
  const bytes = Math.max(rowBytes(columns), rowBytes(tags));
  if (bytes <= ROW_BYTES_MAX) return undefined;
  return `the target's columns or tags would take ${bytes} bytes, and ${ROW_BYTES_MAX} are allowed`;
}

function byName(columns: readonly PipeColumn[]): Map<string, PipeColumn> {
  return new Map(columns.map((column) => [column.name, column]));
}

function declared(columns: readonly PipeColumn[]): string {
  return columns.map((column) => `${printName(column.name)} ${declaredType(column)}`).join(', ');
}
