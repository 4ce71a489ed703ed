/** Groups rows by their tags, under the name that a new table gets, as in the CSV importer. */
import { SqlType, isStringType, vectorValue, type Column, type Vector } from '@tdnode/common';
import { childTableName } from '@tdnode/importer';
import { stringVector } from '@tdnode/query';
import { literalOfValue } from '@tdnode/coordinator';
import { quoteEscaped } from '@tdnode/sql';

/** A tag, and its value in each row. */
export interface TagValues {
  readonly tag: Column;
  readonly values: Vector;
}

/** The name of each row's table. It yields after each new one, so that the caller can pause. */
export function* childNames(
  supertable: string,
  tags: readonly TagValues[],
  rows: number,
): Generator<void, Vector> {
  const known = new Map<string, Uint8Array>();
  const names: Uint8Array[] = [];
  for (let row = 0; row < rows; row++) {
    const literals: [name: string, literal: string][] = [];
    let key = '';
    for (const { tag, values } of tags) {
      const value = vectorValue(values, row);
      key += ',';
      if (value === null) continue;
      const { text } = literalOfValue(value, tag.type, SqlType.BINARY);
      const literal = isStringType(tag.type) ? quoteEscaped(text) : text;
      literals.push([tag.name, literal]);
      key += literal;
    }
    if (!known.has(key)) {
      known.set(key, Buffer.from(childTableName(supertable, literals)));
      yield;
    }
    names.push(known.get(key)!);
  }
  return stringVector(names, rows);
}
