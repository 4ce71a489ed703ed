/**
 * No regular expression of the product may take more than linear time. One that the analysis cannot
 * see, or that never reads a user's text, needs a line `// Backtracking: <reason>` directly above it.
 */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import {
  getConsumedChars,
  getFirstCharAfter,
  getFirstConsumedChar,
  hasSomeDescendant,
  isPotentiallyEmpty,
  type ReadonlyFlags,
} from 'regexp-ast-analysis';
import { analyse, type Literal } from 'scslre';
import { expect, test } from 'vitest';
import { parseAst } from 'vitest/node';
import { LAYERS } from './layers.ts';

const packages = path.resolve(import.meta.dirname, '../../..');
const NOT_PRODUCT = /^(?:sim|testkit)\/|\.(?:test|bench)\.|\/(?:testing|fixtures)\//u;

type Pattern = ReturnType<typeof analyse>['parsed']['pattern'];
type Alternative = Pattern['alternatives'][number];
type Element = Alternative['elements'][number];
type Loop = Extract<Element, { type: 'Quantifier' }>;

/** Whether the match can still fail after `node`, so that the engine returns to it. */
function canFailAfter(node: Element, flags: ReadonlyFlags): boolean {
  const { parent } = node;
  if (parent.type === 'Quantifier') return parent.min > 1 || canFailAfter(parent, flags);
  if (parent.type !== 'Alternative' || parent.parent.type === 'Assertion') return true;
  const rest = parent.elements.slice(parent.elements.indexOf(node) + 1);
  if (!rest.every((element) => isPotentiallyEmpty(element, flags))) return true;
  return parent.parent.type !== 'Pattern' && canFailAfter(parent.parent, flags);
}

/** Whether the next character leaves it open if the loop ends. */
function hasSeveralEnds(loop: Loop, flags: ReadonlyFlags): boolean {
  const { char } = getFirstConsumedChar(loop.element, 'ltr', flags);
  return !char.isDisjointWith(getFirstCharAfter(loop, 'ltr', flags).char);
}

/**
 * Whether `second` can read the same text again for each place at which `first` may stop: all that
 * lies between them can consist of characters that both accept. Without `first`, the places are
 * those at which a search starts.
 */
function rereads(pattern: Pattern, flags: ReadonlyFlags, second: Loop, first?: Loop): boolean {
  const charsOf = (node: Element) => getConsumedChars(node, flags).chars;
  const shared = charsOf(second).intersect(charsOf(first ?? second));
  let isFound = false;
  const passAny = (alternatives: Alternative[], isOpen: boolean): boolean =>
    alternatives.map(({ elements }) => elements.reduce(pass, isOpen)).includes(true);
  function pass(isOpen: boolean, node: Element): boolean {
    if (node === first) return true;
    if (node === second) isFound ||= isOpen;
    if (node.type === 'Quantifier') return pass(isOpen, node.element) || (isOpen && node.min === 0);
    if (node.type === 'Group' || node.type === 'CapturingGroup')
      return passAny(node.alternatives, isOpen);
    if (node.type !== 'Assertion') return isOpen && !charsOf(node).isDisjointWith(shared);
    // Other assertions are assumed to hold.
    if (node.kind === 'start' || node.kind === 'end')
      return isOpen && flags.multiline === true && shared.has(0x0a);
    if (node.kind === 'lookahead') passAny(node.alternatives, isOpen);
    // `(?<!a)a+` starts only once in each run.
    if (node.kind !== 'lookbehind' || !node.negate) return isOpen;
    const [only, ...others] = node.alternatives.flatMap(({ elements }) => elements);
    const isOneCharacter = others.length === 0 && only!.type.startsWith('Character');
    return isOpen && !(isOneCharacter && shared.isSubsetOf(charsOf(only!)));
  }
  passAny(pattern.alternatives, first === undefined);
  return isFound && [first ?? second, second].every((loop) => pass(true, loop.element));
}

/** Whether two alternatives within the loop can begin with the same character. */
function hasOverlappingChoice(loop: Loop, flags: ReadonlyFlags): boolean {
  return hasSomeDescendant(loop, (node) => {
    if (node.type !== 'Group' && node.type !== 'CapturingGroup') return false;
    const firsts = node.alternatives.map((one) => getFirstConsumedChar(one, 'ltr', flags).char);
    return firsts.some((one, i) => firsts.slice(0, i).some((other) => !one.isDisjointWith(other)));
  });
}

/**
 * scslre finds the cases that one repeated character provokes. The other rules add those that need
 * a repeated word, and may reject an expression that is linear.
 */
function isSuperLinear(literal: Literal): boolean {
  const { parsed, reports } = analyse(literal);
  const { pattern, flags } = parsed;
  const loops: Loop[] = [];
  hasSomeDescendant(pattern, (node) => {
    if (node.type === 'Quantifier' && node.max === Infinity) loops.push(node);
    return false;
  });
  const isSlow = (loop: Loop): boolean =>
    hasOverlappingChoice(loop, flags) ||
    (!flags.sticky && rereads(pattern, flags, loop)) ||
    loops
      .filter((first) => first.end <= loop.start && hasSeveralEnds(first, flags))
      .some((first) => rereads(pattern, flags, loop, first));
  return reports.length > 0 || loops.filter((loop) => canFailAfter(loop, flags)).some(isSlow);
}

interface SyntaxNode {
  readonly start: number;
  readonly regex?: { readonly pattern: string; readonly flags: string };
  readonly callee?: { readonly name?: string };
}

/** The lines of a source file that are suspect without a reason, or have a reason that they do not need. */
function findingsOf(file: string, text: string): string[] {
  const suspects = new Set<number>();
  const visit = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return;
    const { start, regex, callee } = value as SyntaxNode;
    const isSuspect = regex
      ? isSuperLinear({ source: regex.pattern, flags: regex.flags })
      : callee?.name === 'RegExp';
    if (isSuspect) suspects.add(text.slice(0, start).split('\n').length - 1);
    Object.values(value).forEach(visit);
  };
  visit(parseAst(text, { lang: file.endsWith('x') ? 'tsx' : 'ts' }));
  return text.split('\n').flatMap((line, i, lines) => {
    const hasReason = /^\s*\/\/ Backtracking: \S/u.test(lines[i - 1] ?? '');
    return suspects.has(i) === hasReason ? [] : [`${file}:${i + 1}: ${line.trim()}`];
  });
}

test('every regular expression takes linear time', () => {
  const files = Object.keys(LAYERS)
    .flatMap((name) =>
      readdirSync(`${packages}/${name}/src`, { recursive: true, encoding: 'utf8' }).map(
        (file) => `${name}/src/${file}`,
      ),
    )
    .filter((file) => /\.tsx?$/u.test(file) && !NOT_PRODUCT.test(file));
  expect(files.length).toBeGreaterThan(1000);
  expect(
    files.flatMap((file) => findingsOf(file, readFileSync(`${packages}/${file}`, 'utf8'))),
  ).toEqual([]);
});

test.each([
  String.raw`/\s+$/`,
  '/a.*b/',
  '/<a.*>/',
  '/^(a+)+$/',
  '/^(?:a|[ab])*$/',
  '/^(?:ab)*(?:ab)*$/',
  '/^.*ab.*c$/',
  String.raw`/"(?:[^"\\]|\\.)*"/g`,
  'new RegExp(text)',
  "RegExp('a')",
  '// Backtracking: a reason that is not needed.\n/a/',
])('%s is rejected', (code) => {
  expect(findingsOf('a.ts', code)).toHaveLength(1);
});

test.each([
  String.raw`/(?<!\s)\s+$/`,
  '/^a.*b/',
  '/a.*b/y',
  String.raw`/"(?:[^"\\]|\\.)*"?/g`,
  '// Backtracking: a reason.\nnew RegExp(text)',
])('%s is accepted', (code) => {
  expect(findingsOf('a.ts', code)).toEqual([]);
});
