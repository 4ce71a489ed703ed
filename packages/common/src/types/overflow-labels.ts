import { OVERFLOW_TAG } from './schema-limits.ts';

type Label = readonly [name: string, value: string];

/**
 * The labels in a value of `OVERFLOW_TAG`. If SQL has set it to anything but an object of strings,
 * the whole text is one label with the tag's name.
 */
export function overflowLabels(text: string): readonly Label[] {
  if (text === '') return [];
  return membersOf(text) ?? [[OVERFLOW_TAG.name, text]];
}

function membersOf(text: string): Label[] | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return undefined;
  const members = Object.entries(parsed);
  return members.every(([, value]) => typeof value === 'string') ? members : undefined;
}
