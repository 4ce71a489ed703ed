/** Parses the output of `explain` and `explain analyze` into steps. Pure. */

/** A plan step. Its inputs follow it at greater depth. */
export interface Step {
  readonly depth: number;
  readonly text: string;
  /** Its read statistics, from `explain analyze`. */
  readonly stats: string;
  /** Elapsed time; undefined if it did not run. */
  readonly ms: number | undefined;
}

const INDENT = 2;

/** Parses plan lines. An indented `read …` line belongs to the step above it. */
export function stepsOf(lines: readonly string[]): Step[] {
  const steps: Step[] = [];
  for (const line of lines) {
    const text = line.trimStart();
    const depth = (line.length - text.length) / INDENT;
    const ms = /(?<![\d.])([\d.]+) ms$/u.exec(text);
    const took = ms === null ? undefined : Number(ms[1]);
    const before = steps.at(-1);
    if (before !== undefined && text.startsWith('read ') && depth > before.depth)
      steps[steps.length - 1] = { ...before, stats: text, ms: took };
    else steps.push({ depth, text, stats: '', ms: took });
  }
  return steps;
}
