import { useState } from 'preact/hooks';
import { storedTabs, tabsOf, type EditorTabs, type StoredTab } from '../../model/editor-tabs.ts';

/** Applies a change to the tabs. */
export type ChangeTabs = (update: (before: EditorTabs) => EditorTabs) => void;

const KEY = 'tdnode-sheets';
const FIRST_TEXT = 'show databases;\n';

function loadTabs(): EditorTabs {
  const json = sessionStorage.getItem(KEY);
  return tabsOf(json === null ? [FIRST_TEXT] : (JSON.parse(json) as StoredTab[]));
}

/** The editor tabs, persisted in `sessionStorage` across reloads and logins. */
export function useEditorTabs(): readonly [EditorTabs, ChangeTabs] {
  const [tabs, setTabs] = useState(loadTabs);
  const change: ChangeTabs = (update) =>
    setTabs((before) => {
      const after = update(before);
      sessionStorage.setItem(KEY, JSON.stringify(storedTabs(after)));
      return after;
    });
  return [tabs, change];
}
