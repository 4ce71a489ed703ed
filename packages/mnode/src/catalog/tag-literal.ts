/** Tag values in `create table … using` and `alter table … set tag`, converted as in an insert. */
import { invalidOperation, isTextType, type Column, type TagValue } from '@tdnode/common';
import { convertLiteral, type Literal } from '@tdnode/sql';

/**
 * Converts a literal to the tag's type. Throws 512, with the message `refusal` unless the tag is a
 * string.
 */
export function tagValueOf(literal: Literal, tag: Column, refusal: string): TagValue {
  const converted = convertLiteral(literal, tag);
  if (converted.reason === undefined) return converted.value;
  const text = isTextType(tag.type) ? 'tag value too long' : refusal;
  throw invalidOperation(text, `${tag.name}: ${converted.reason}`);
}
