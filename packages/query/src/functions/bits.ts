/** `bit_and`, `bit_or`, `bool_and` and `bool_or`. The state is the two 32-bit halves of the result, NaN while empty. */
import { invalidOperation, isUnsignedType, SqlType, sqlTypes, typeName } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import { grown } from './aggregator.ts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { Cells } from './cells.ts';
import { isIntegral } from './types.ts';

const TWO_32 = 2 ** 32;

class Bits implements Aggregator {
  readonly #name: string;
  readonly #isAnd: boolean;
  readonly #type: SqlType;
  #uppers: Float64Array = new Float64Array(0);
  #lowers: Float64Array = new Float64Array(0);

  constructor(name: string, isAnd: boolean, type: SqlType) {
    this.#name = name;
    this.#isAnd = isAnd;
    this.#type = type;
  }

  grow(slots: number): void {
    this.#uppers = grown(this.#uppers, slots, NaN);
    this.#lowers = grown(this.#lowers, slots, NaN);
  }

  add(slot: number, input: Vector, { from, to }: RowRange): void {
    if (input.kind === 'f64') {
      for (let i = from; i < to; i++) {
        const value = input.data[i]!;
        if (value === value) this.#combine(slot, Math.floor(value / TWO_32) | 0, value | 0);
      }
    } else if (input.kind === 'i64') {
      const { data, unsigned } = input;
      const halves = new Int32Array(data.buffer, data.byteOffset, data.length * 2);
      const nullUpper = unsigned ? -1 : -(2 ** 31);
      const nullLower = unsigned ? -1 : 0;
      for (let i = from; i < to; i++) {
        const lower = halves[2 * i]!;
        const upper = halves[2 * i + 1]!;
        if (upper !== nullUpper || lower !== nullLower) this.#combine(slot, upper, lower);
      }
    }
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [this.#uppers, this.#lowers].map((halves) => ({
      kind: 'f64',
      data: halves.subarray(0, slots),
      nullCount: -1,
    }));
  }

  merge(slot: number, [uppers, lowers]: readonly Vector[], row: number): boolean {
    if (uppers?.kind === 'f64' && lowers?.kind === 'f64' && !Number.isNaN(uppers.data[row]))
      this.#combine(slot, uppers.data[row]!, lowers.data[row]!);
    return false;
  }

  hasResult(slot: number): boolean {
    return !Number.isNaN(this.#uppers[slot]);
  }

  result(slots: number): Vector {
    const cells = new Cells(this.#type);
    cells.grow(slots);
    for (let slot = 0; slot < slots; slot++)
      if (this.hasResult(slot)) cells.setNumber(slot, this.#value(slot));
    return cells.toVector(slots);
  }

  #value(slot: number): number | bigint {
    const type = this.#type;
    const upper = isUnsignedType(type) ? this.#uppers[slot]! >>> 0 : this.#uppers[slot]!;
    const lower = this.#lowers[slot]! >>> 0;
    if (Math.abs(upper) < 2 ** 20) return upper * TWO_32 + lower;
    const value = (BigInt(upper) << 32n) + BigInt(lower);
    const [min, max] = sqlTypes[type].range!;
    if (value >= min && value <= max) return value;
    throw invalidOperation(
      `${this.#name} out of range`,
      `${this.#name}() is ${value}, which ${typeName(type)} reserves for NULL`,
    );
  }

  #combine(slot: number, upper: number, lower: number): void {
    const isFirst = !this.hasResult(slot);
    const oldUpper = isFirst ? upper : this.#uppers[slot]!;
    const oldLower = isFirst ? lower : this.#lowers[slot]!;
    this.#uppers[slot] = this.#isAnd ? oldUpper & upper : oldUpper | upper;
    this.#lowers[slot] = this.#isAnd ? oldLower & lower : oldLower | lower;
  }
}

/** Narrow integers widen, since the result may be the bit pattern that their type reserves for NULL. */
function resultType(type: SqlType): SqlType {
  if (type === SqlType.BOOL) return type;
  return isUnsignedType(type) ? SqlType.UBIGINT : SqlType.BIGINT;
}

function define(
  of: 'bit' | 'bool',
  operator: 'and' | 'or',
  description: string,
): FunctionDefinition {
  const name = `${of}_${operator}`;
  return {
    name,
    isSelector: false,
    family: 'aggregate',
    isExpandable: false,
    parameters: [],
    onSupertables: 'yes',
    order: 'any',
    seesNull: false,
    ofNoRows: null,
    carries: of === 'bool',
    splits: of === 'bool' ? 'idempotent' : 'no',
    doc: {
      usage: `${name}(${of === 'bit' ? 'column' : 'condition'})`,
      description,
      statistics: 'none',
      example: `select ${name}(${of === 'bit' ? 'a' : 'a > 3'}) from ${of === 'bit' ? 't2' : 'st'}`,
    },
    partialColumns: 2,
    accepts: of === 'bit' ? isIntegral : (type) => type === SqlType.BOOL,
    result: (type) => ({ type: resultType(type), bytes: sqlTypes[resultType(type)].width }),
    create: (call) => new Bits(name, operator === 'and', resultType(call.type)),
  };
}

export const bitAnd = define('bit', 'and', 'The bits that are set in all integers, in 64 bits.');
export const bitOr = define('bit', 'or', 'The bits that are set in any integer, in 64 bits.');
export const boolAnd: FunctionDefinition = {
  ...define('bool', 'and', 'Whether all values are true.'),
  aliases: ['every'],
};
export const boolOr = define('bool', 'or', 'Whether any value is true.');
