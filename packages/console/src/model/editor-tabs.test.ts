import { expect, test } from 'vitest';
import {
  MAX_TABS,
  storedTabs,
  tabsOf,
  titleOf,
  withGenerated,
  withLinked,
  withoutSettings,
  withoutTab,
  withNewTab,
  withSettings,
  withText,
  type EditorTabs,
} from './editor-tabs.ts';
import type { LinkedQuery } from './query-link.ts';

const texts = ({ list, activeId }: EditorTabs): string[] =>
  list.map(({ id, text }) => (id === activeId ? `[${text}]` : text));

test('a generated statement replaces a generated tab, but never an edited one', () => {
  const typed = tabsOf(['mine']);
  const asked = withGenerated(withGenerated(typed, 'a'), 'b');
  expect(texts(asked)).toEqual(['mine', '[b]']);
  expect(texts(withGenerated(withText(asked, asked.activeId, 'b2'), 'c'))).toEqual([
    'mine',
    'b2',
    '[c]',
  ]);
  expect(texts(withGenerated(tabsOf([' ']), 'a'))).toEqual(['[a]']);
});

test('closing a tab activates a neighbour, and one tab always remains', () => {
  const three = tabsOf(['a', 'b', 'c']);
  expect(texts(withoutTab(three, 0))).toEqual(['[b]', 'c']);
  expect(texts(withoutTab({ ...three, activeId: 2 }, 2))).toEqual(['a', '[b]']);
  expect(texts(withoutTab(three, 1))).toEqual(['[a]', 'c']);
  expect(texts(withoutTab(tabsOf(['a']), 0))).toEqual(['[]']);
});

test('the number of tabs is bounded', () => {
  let sheets = tabsOf(['first']);
  for (let i = 0; i < MAX_TABS; i++) sheets = withNewTab(sheets);
  expect(sheets.list).toHaveLength(MAX_TABS);
  expect(sheets.list.some(({ text }) => text === 'first')).toBe(false);
});

test('a tab is titled by its comment, or else by its statement', () => {
  expect(titleOf('-- Fullest tank\nselect max(level) from tanks')).toBe('Fullest tank');
  expect(titleOf('select  *\nfrom t; select 2')).toBe('select * from t');
  expect(titleOf('')).toBe('');
});

const LINK: LinkedQuery = {
  text: 'theirs',
  settings: { db: 'plant', dialect: 3, zone: 'UTC', range: undefined },
};

test('a link gets a tab of its own, which does not run and which no click replaces', () => {
  const opened = withLinked(withGenerated(tabsOf(['mine']), 'clicked'), LINK);
  expect(texts(opened)).toEqual(['mine', 'clicked', '[theirs]']);
  expect(opened.list.at(-1)).toMatchObject({ isGenerated: false, settings: LINK.settings });
  expect(texts(withGenerated(opened, 'next'))).toEqual(['mine', 'clicked', 'theirs', '[next]']);
});

test("a link's settings survive edits and storage, until they are given up", () => {
  const opened = withLinked(tabsOf(['mine']), LINK);
  const edited = withText(opened, opened.activeId, 'edited');
  const changed = withSettings(edited, opened.activeId, { db: 'other' });
  const restored = tabsOf(JSON.parse(JSON.stringify(storedTabs(changed))));
  expect(texts(restored)).toEqual(['mine', '[edited]']);
  const settings = restored.list.map((tab) => tab.settings);
  expect(settings).toEqual([undefined, { ...LINK.settings, db: 'other' }]);
  const detached = withoutSettings(restored, restored.activeId);
  expect(storedTabs(detached)).toEqual(['mine', 'edited']);
  expect(detached.activeId).not.toBe(restored.activeId);
});
