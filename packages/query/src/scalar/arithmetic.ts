/** Vectorized `+ - * / %` on doubles. NULL is NaN, and so is the result of a division by 0. */

type Loop = (left: Float64Array, right: Float64Array, result: Float64Array, from: number) => void;

/** One loop per operator, over the rows from `from` to the end of `result`. */
export const loops: { readonly [op: string]: Loop } & {
  readonly [op in '+' | '-' | '*' | '/' | '%']: Loop;
} = {
  '+'(left, right, result, from) {
    for (let i = from; i < result.length; i++) result[i] = left[i]! + right[i]!;
  },
  '-'(left, right, result, from) {
    for (let i = from; i < result.length; i++) result[i] = left[i]! - right[i]!;
  },
  '*'(left, right, result, from) {
    for (let i = from; i < result.length; i++) result[i] = left[i]! * right[i]!;
  },
  '/'(left, right, result, from) {
    for (let i = from; i < result.length; i++) {
      const divisor = right[i]!;
      result[i] = divisor === 0 ? NaN : left[i]! / divisor;
    }
  },
  '%'(left, right, result, from) {
    for (let i = from; i < result.length; i++) result[i] = left[i]! % right[i]!;
  },
};
