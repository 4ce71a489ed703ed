import { SqlType } from '@tdnode/common';
import type { TableShape } from '@tdnode/sql';
import type { Layout, PipeColumn, Sender } from '../protocol/calls.ts';

/** The longest value of a pipe's tag. */
const PIPE_TAG_BYTES = 64;

/** Adds the pipe's tag to a supertable that lacks it. A text tag of the target keeps its type. */
export function withPipeTag(layout: Layout, tag: Sender['tag'], existing?: TableShape): Layout {
  const isIt = ({ name }: PipeColumn): boolean => name === tag?.name;
  if (tag === undefined || !layout.isSupertable || layout.tags.some(isIt)) return layout;
  const type = existing?.tags.find(isIt)?.type;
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
