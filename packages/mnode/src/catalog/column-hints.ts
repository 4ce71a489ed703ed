/**
 * Validates TDengine 3's `encode`, `compress` and `level` by its rules. They are hints, and are not
 * stored: the store chooses an encoding for each block.
 */
import {
  SqlType,
  invalidOperation,
  isFloatType,
  sqlTypes,
  typeName,
  type Column,
} from '@tdnode/common';
import type { ColumnHints } from '@tdnode/sql';

const COMPRESSIONS = ['lz4', 'zlib', 'zstd', 'xz', 'disabled'];
const LEVELS = ['high', 'medium', 'low', 'h', 'm', 'l'];

/** Throws TSC_INVALID_OPERATION for a value that TDengine 3 refuses for the column's type. */
export function checkHints(
  { name, type }: Pick<Column, 'name' | 'type'>,
  { encode, compress, level }: ColumnHints = {},
): void {
  const check = (option: string, value: string | undefined, valid: readonly string[]): void => {
    if (value === undefined || value === '' || valid.includes(value)) return;
    throw invalidOperation(
      'invalid column option',
      `${name}: ${option} '${value}' is not valid for ${typeName(type)}; expected ${valid.join(', ')}`,
    );
  };
  check('encode', encode, [...encodingsOf(type), 'disabled']);
  check('compress', compress, isFloatType(type) ? ['tsz', ...COMPRESSIONS] : COMPRESSIONS);
  // TDengine's `show create` prints this level for a column without compression.
  if (compress !== 'disabled' || level !== 'unknown') check('level', level, LEVELS);
}

function encodingsOf(type: SqlType): readonly string[] {
  switch (sqlTypes[type].family) {
    case 'bool':
      return ['bit-packing'];
    case 'signed':
    case 'unsigned':
      return type === SqlType.BIGINT || type === SqlType.UBIGINT
        ? ['simple8b', 'delta-i']
        : ['simple8b'];
    case 'float':
      return ['delta-d', 'bss'];
    case 'timestamp':
      return ['delta-i'];
    case 'string':
    case 'bytes':
    case 'json':
      return [];
  }
}
