/** Converts cells between column types and precisions, exactly or not at all. Pure. */
import { isUtf8 } from 'node:buffer';
import {
  SqlType,
  holdsNumber,
  isWideType,
  sqlTypes,
  tickScaler,
  typeName,
  type Precision,
} from '@tdnode/common';
import type { Cell } from '@tdnode/parquet';

/** A column's type, and the precision of its database. */
export interface CellType {
  readonly type: SqlType;
  readonly precision: Precision;
}

/** Returns the same value in another type, or undefined if that type cannot hold it. */
export type CellConverter = (cell: NonNullable<Cell>) => NonNullable<Cell> | undefined;

/** Whether values may move between two types: strings, JSON, timestamps and numbers each stay what they are. */
export function isConvertible(from: SqlType, to: SqlType): boolean {
  return classOf(from) === classOf(to);
}

function classOf(type: SqlType): 'string' | 'json' | 'timestamp' | 'number' {
  const { family } = sqlTypes[type];
  if (family === 'string' || family === 'bytes') return 'string';
  return family === 'json' || family === 'timestamp' ? family : 'number';
}

/** The conversion between two convertible types; undefined if every cell stays as it is. */
export function converterOf(from: CellType, to: CellType): CellConverter | undefined {
  if (to.type === SqlType.TIMESTAMP)
    return from.precision === to.precision ? undefined : scaler(from.precision, to.precision);
  if (from.type === to.type || to.type === SqlType.BINARY || to.type === SqlType.VARBINARY)
    return undefined;
  if (to.type === SqlType.NCHAR) return (cell) => (isUtf8(cell as Uint8Array) ? cell : undefined);
  return numberConverter(to.type);
}

function scaler(from: Precision, to: Precision): CellConverter {
  const scale = tickScaler(from, to);
  return (cell) => {
    const ticks = scale(cell as bigint);
    return ticks !== undefined && holdsNumber(SqlType.TIMESTAMP, ticks, 'identical')
      ? ticks
      : undefined;
  };
}

function numberConverter(type: SqlType): CellConverter {
  const isWide = isWideType(type);
  return (cell) => {
    const value = typeof cell === 'boolean' ? Number(cell) : (cell as number | bigint);
    if (!holdsNumber(type, value, 'identical')) return undefined;
    if (type === SqlType.BOOL) return Number(value) === 1;
    return isWide ? BigInt(value) : Number(value);
  };
}

/** Why a cell that a converter refused does not fit. */
export function misfitOf(cell: NonNullable<Cell>, from: CellType, to: CellType): string {
  if (to.type === SqlType.TIMESTAMP)
    return `precision '${to.precision}' cannot hold the timestamp ${String(cell)} (${from.precision})`;
  if (cell instanceof Uint8Array) return 'NCHAR cannot hold bytes that are not UTF-8';
  return `${typeName(to.type)} cannot hold ${Object.is(cell, -0) ? '-0' : String(cell)} exactly`;
}
