import { expect, test } from 'vitest';
import {
  MAX_SHEETS,
  sheetsOf,
  titleOf,
  withAsked,
  withoutSheet,
  withSheet,
  withText,
  type Sheets,
} from './sheets.ts';

const texts = ({ list, front }: Sheets): string[] =>
  list.map(({ id, text }) => (id === front ? `[${text}]` : text));

test('a generated statement replaces a generated tab, but never an edited one', () => {
  const typed = sheetsOf(['mine']);
  const asked = withAsked(withAsked(typed, 'a'), 'b');
  expect(texts(asked)).toEqual(['mine', '[b]']);
  expect(texts(withAsked(withText(asked, asked.front, 'b2'), 'c'))).toEqual(['mine', 'b2', '[c]']);
  expect(texts(withAsked(sheetsOf([' ']), 'a'))).toEqual(['[a]']);
});

test('closing a tab activates a neighbour, and one tab always remains', () => {
  const three = sheetsOf(['a', 'b', 'c']);
  expect(texts(withoutSheet(three, 0))).toEqual(['[b]', 'c']);
  expect(texts(withoutSheet({ ...three, front: 2 }, 2))).toEqual(['a', '[b]']);
  expect(texts(withoutSheet(three, 1))).toEqual(['[a]', 'c']);
  expect(texts(withoutSheet(sheetsOf(['a']), 0))).toEqual(['[]']);
});

test('the number of tabs is bounded', () => {
  let sheets = sheetsOf(['first']);
  for (let i = 0; i < MAX_SHEETS; i++) sheets = withSheet(sheets);
  expect(sheets.list).toHaveLength(MAX_SHEETS);
  expect(sheets.list.some(({ text }) => text === 'first')).toBe(false);
});

test('a tab is titled by its comment, or else by its statement', () => {
  expect(titleOf('-- Fullest tank\nselect max(level) from tanks')).toBe('Fullest tank');
  expect(titleOf('select  *\nfrom t; select 2')).toBe('select * from t');
  expect(titleOf('')).toBe('');
});
