/** The label matchers of remote read, as tests and as SQL. A label that a series lacks counts as empty. Pure. */
import { isTextType, type Column, type Schema } from '@tdnode/common';
import { compileRe2 } from '@tdnode/query';
import { printLiteral, printName } from '@tdnode/sql';
import { PLACEHOLDER_TAG, sentName } from '@tdnode/taosc';
import type { Matcher } from './read-request.ts';

/** A matcher whose regular expression is compiled. */
export interface LabelMatcher extends Matcher {
  readonly matches: (value: string) => boolean;
}

/** Throws TaosError for an invalid regular expression. */
export function compileMatcher(matcher: Matcher): LabelMatcher {
  const { operator, value } = matcher;
  if (operator === '=' || operator === '!=')
    return { ...matcher, matches: (text) => (text === value) === (operator === '=') };
  compileRe2(value); // compiled alone too, so that a stray parenthesis cannot escape the anchors
  const pattern = compileRe2(anchored(value));
  return { ...matcher, matches: (text) => pattern.test(text) === (operator === '=~') };
}

/** A pattern matches the whole value, and its dot matches a line break. */
function anchored(pattern: string): string {
  return `^(?s:${pattern})$`;
}

/** The tags of a supertable by their label names. */
export function labelsOf({ tags }: Schema): Map<string, Column> {
  return new Map(
    tags
      .filter(({ name }) => name !== PLACEHOLDER_TAG)
      .map((tag) => [sentName(tag.name, 'tag'), tag]),
  );
}

/**
 * Returns the SQL condition on a tag; undefined for a non-string tag, whose values the caller must
 * test.
 */
export function matcherSql(
  { operator, value, matches }: LabelMatcher,
  tag: Column,
): string | undefined {
  if (!isTextType(tag.type)) return undefined;
  const name = printName(tag.name);
  const quoted = (text: string): string => printLiteral({ form: 'string', text });
  const term = operator.endsWith('~')
    ? `${operator === '!~' ? 'not ' : ''}regexp_matches(${name}, ${quoted(anchored(value))})`
    : `${name} ${operator === '=' ? '=' : '<>'} ${quoted(value)}`;
  return matches('') ? `(${term} or ${name} is null)` : term;
}
