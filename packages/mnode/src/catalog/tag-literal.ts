/** Tag values in `create table … using` and `alter table … set tag`, converted as in an insert. */
import {
  checkedInDialect,
  invalidOperation,
  isTextType,
  timeZone,
  type Column,
  type TagValue,
} from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import { convertTagLiteral, withoutExtreme, type Literal } from '@tdnode/sql';
import type { Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';

/** Converts a literal to the type of a tag in a database. */
export type TagConverter = (literal: Literal, tag: Column, db: DbState) => TagValue;

/**
 * The converter for one statement. On failure, it throws TSC_INVALID_OPERATION with the message
 * "tag value too long" for a text tag, and with `refusal` for any other.
 */
export function tagConverter({ clock }: Context, session: Session, refusal: string): TagConverter {
  const zone = timeZone(session.timezone);
  const nowMs = clock.now();
  return (literal, tag, { options: { precision } }) =>
    checkedInDialect(session.dialect, (dialect) => {
      let converted = convertTagLiteral(literal, tag, { zone, nowMs, precision, dialect });
      if (dialect === 2) converted = withoutExtreme(converted, tag.type);
      if (converted.reason === undefined) return converted.value;
      const text = isTextType(tag.type) ? 'tag value too long' : refusal;
      throw invalidOperation(text, `${tag.name}: ${converted.reason}`);
    });
}
