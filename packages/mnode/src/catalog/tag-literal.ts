/** Tag values in `create table … using` and `alter table … set tag`, converted as in an insert. */
import { invalidOperation, isTextType, type Column, type TagValue } from '@tdnode/common';
import { convertLiteral, type Literal } from '@tdnode/sql';

/**
 * Converts a literal to the tag's type. On failure, throws TSC_INVALID_OPERATION with the message
 * "tag value too long" for a text tag, and with `refusal` for any other.
 */
export function tagValueOf(literal: Literal, tag: Column, refusal: string): TagValue {
  const converted = convertLiteral(literal, tag);
  if (converted.reason === undefined) return converted.value;
  const text = isTextType(tag.type) ? 'tag value too long' : refusal;
  throw invalidOperation(text, `${tag.name}: ${converted.reason}`);
}
