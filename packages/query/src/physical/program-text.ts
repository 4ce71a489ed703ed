/** A program as text, for `explain`. */
import { SqlType } from '@tdnode/common';
import type { Program, Step } from '@tdnode/contracts';
import { asDouble } from '../scalar/cast.ts';

/** Longer parts are cut: a step may be used many times, so the full text can grow exponentially. */
const LONGEST = 512;

type Input = Extract<Step, { kind: 'column' | 'tag' }>;

/** `abs(a)`: `nameOf` names the columns and tags. */
export function programText(program: Program, nameOf: (step: Input) => string): string {
  const texts: string[] = [];
  for (const step of program.steps) texts.push(stepText(step, texts, nameOf).slice(0, LONGEST));
  return texts.at(-1)!;
}

function stepText(step: Step, before: readonly string[], nameOf: (step: Input) => string): string {
  switch (step.kind) {
    case 'column':
    case 'tag':
      return nameOf(step);
    case 'time':
    case 'tbname':
      return step.kind;
    case 'constant': {
      const { value } = step;
      if (value instanceof Uint8Array && step.type === SqlType.VARBINARY)
        return `'\\x${Buffer.from(value).toString('hex')}'`;
      return value instanceof Uint8Array ? `'${new TextDecoder().decode(value)}'` : String(value);
    }
    case 'call': {
      const args = step.args.map((at) => before[at]!);
      // The binder adds this conversion to most arithmetic, where it would only obscure the plan.
      if (step.name === asDouble.name) return args[0]!;
      const name = step.name.replace(/^integer |^pg (?=\W)/, '');
      const isOperator = args.length === 2 && /^(\W+|and|or|like|match)$/.test(name);
      return isOperator ? `(${args.join(` ${name} `)})` : `${name}(${args.join(', ')})`;
    }
  }
}
