/** Parses the output of `explain` and `explain analyze` into steps. Pure. */

/** A plan step. Its inputs follow it at greater depth. */
export interface Step {
  readonly depth: number;
  readonly text: string;
  /** What it has read and returned, from `explain analyze`. */
  readonly stats: string;
  /** Its time; undefined if it did not run. */
  readonly ms: number | undefined;
}

const INDENT = 2;
const STATISTICS = /^(?:read|returned) /u;

/** Parses plan lines. An indented `read …` or `returned …` line belongs to the step above it. */
export function stepsOf(lines: readonly string[]): Step[] {
  const steps: Step[] = [];
  for (const line of lines) {
    const text = line.trimStart();
    const depth = (line.length - text.length) / INDENT;
    const ms = /(?<![\d.])([\d.]+) ms$/u.exec(text);
    const took = ms === null ? undefined : Number(ms[1]);
    const before = steps.at(-1);
    if (before !== undefined && STATISTICS.test(text) && depth > before.depth) {
      const stats = before.stats === '' ? text : `${before.stats}; ${text}`;
      steps[steps.length - 1] = { ...before, stats, ms: took };
    } else steps.push({ depth, text, stats: '', ms: took });
  }
  return steps;
}
