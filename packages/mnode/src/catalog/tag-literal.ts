/** Values of tags in `create table … using` and `alter table … set tag`: read as an insert reads them. */
import { invalidOperation, isTextType, type Column, type TagValue } from '@tdnode/common';
import { convertLiteral, type Literal } from '@tdnode/sql';

/** The literal as a value of the tag; else throws 512, with `refusal` where it is not just too long. */
export function tagValueOf(literal: Literal, tag: Column, refusal: string): TagValue {
  const converted = convertLiteral(literal, tag);
  if (converted.reason === undefined) return converted.value;
  const text = isTextType(tag.type) ? 'tag value too long' : refusal;
  throw invalidOperation(text, `${tag.name}: ${converted.reason}`);
}
