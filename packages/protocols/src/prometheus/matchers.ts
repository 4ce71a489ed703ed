/** The label matchers of remote read, as tests and as filters. A label that a series lacks counts as empty. Pure. */
import { SqlType, countedTags, isTextType, type Column, type Schema } from '@tdnode/common';
import type { Condition, Program, Step } from '@tdnode/contracts';
import type { RequestPatterns } from '@tdnode/query';
import { PLACEHOLDER_TAG, sentName } from '@tdnode/coordinator';
import type { Matcher } from './read-request.ts';

const encoder = new TextEncoder();

/** A matcher whose regular expression is compiled. */
export interface LabelMatcher extends Matcher {
  readonly matches: (value: string) => boolean;
}

/** Throws TaosError for an invalid regular expression. */
export function compileMatcher(matcher: Matcher, patterns: RequestPatterns): LabelMatcher {
  const { operator, value } = matcher;
  if (operator === '=' || operator === '!=')
    return { ...matcher, matches: (text) => (text === value) === (operator === '=') };
  patterns.get(value); // compiled alone too, so that a stray parenthesis cannot escape the anchors
  const pattern = patterns.get(anchored(value));
  return { ...matcher, matches: (text) => pattern.test(text) === (operator === '=~') };
}

/** A pattern matches the whole value, and its dot matches a line break. */
function anchored(pattern: string): string {
  return `^(?s:${pattern})$`;
}

/** The tags of a supertable by their label names. */
export function labelsOf({ tags }: Schema): Map<string, Column> {
  return new Map(
    countedTags(tags)
      .filter(({ name }) => name !== PLACEHOLDER_TAG)
      .map((tag) => [sentName(tag.name, 'tag'), tag]),
  );
}

/**
 * Returns the condition on a tag; undefined for a non-string tag, whose values the caller must test.
 */
export function matcherCondition(matcher: LabelMatcher, tag: Column): Condition | undefined {
  if (!isTextType(tag.type)) return undefined;
  const { operator, value, matches } = matcher;
  const operand = { source: 'tag', colId: tag.colId } as const;
  const term: Condition = operator.endsWith('~')
    ? { kind: 'table', program: patternProgram(matcher, tag) }
    : {
        kind: 'test',
        operand,
        test: { kind: 'text', bytes: encoder.encode(value), negated: operator === '!=' },
      };
  if (!matches('')) return term;
  return { kind: 'or', parts: [term, nullTest(tag, false)] };
}

/** Tests whether a tag is NULL or, if `negated`, has a value. */
export function nullTest({ colId }: Column, negated: boolean): Condition {
  return { kind: 'test', operand: { source: 'tag', colId }, test: { kind: 'null', negated } };
}

function patternProgram({ operator, value }: Matcher, { colId, type }: Column): Program {
  const call = { kind: 'call', type: SqlType.BOOL, bytes: 1 } as const;
  const steps: Step[] = [
    { kind: 'tag', colId, type },
    { kind: 'constant', type: SqlType.BINARY, value: encoder.encode(anchored(value)) },
    { ...call, name: 'regexp_matches', args: [0, 1] },
  ];
  if (operator === '!~') steps.push({ ...call, name: 'not', args: [2] });
  return { steps, precision: 'ms', zone: 'UTC' }; // it reads no time
}
