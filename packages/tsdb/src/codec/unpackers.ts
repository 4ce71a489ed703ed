/**
 * Generates one unrolled unpacker per bit width, on first use.
 *
 * With a constant width, every shift and mask is constant, each word is loaded once, and there are
 * no branches: 0.4 to 0.8 ns per value, against 1.0 to 1.3 ns for the generic loop
 * (codec.bench.mjs). The generated source depends only on the width, a number from 1 to 32.
 */

/** Unpacks 128 values from `words[at]` into `out`, starting at index `to`. */
type Unpacker = (words: Int32Array, at: number, out: Int32Array, to: number) => void;

const unpackers: (Unpacker | undefined)[] = Array.from({ length: 33 });

/** Returns the unpacker for a bit width from 1 to 32. */
export function unpackerOf(width: number): Unpacker {
  return (unpackers[width] ??= makeUnpacker(width));
}

/** Generates the function: four rounds, each reading 32 values from `width` words. */
function makeUnpacker(width: number): Unpacker {
  const lines = [`for (const end = at + ${4 * width}; at < end; at += ${width}, to += 32) {`];
  lines.push(wordsSource(width));
  for (let i = 0; i < 32; i++) lines.push(`out[to + ${i}] = ${valueSource(i * width, width)};`);
  lines.push('}');
  return compileFunction(['words', 'at', 'out', 'to'], lines) as Unpacker;
}

/**
 * Compiles a function from parameter names and body lines. These must contain only numbers and
 * fixed names, never user input.
 */
export function compileFunction(names: readonly string[], lines: readonly string[]): unknown {
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function(...names, lines.join('\n'));
}

/** Source code that declares w0, w1, …, the words of one round of 32 values. */
export function wordsSource(width: number): string {
  let text = '';
  for (let k = 0; k < width; k++) text += `const w${k} = words[at + ${k}];\n`;
  return text;
}

/** Source code for the value whose lowest bit is bit `bit` of the round. */
export function valueSource(bit: number, width: number): string {
  const word = bit >> 5;
  const shift = bit & 31;
  const mask = width === 32 ? '' : ` & ${2 ** width - 1}`;
  if (shift + width > 32) {
    return `((w${word} >>> ${shift}) | (w${word + 1} << ${32 - shift}))${mask}`;
  }
  return `(w${word} >>> ${shift})${mask}`;
}
