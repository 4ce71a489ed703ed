import { useEffect, useRef } from 'preact/hooks';
import {
  MAX_TABS,
  titleOf,
  withLinked,
  withoutSettings,
  withoutTab,
  withNewTab,
  withSettings,
  withText,
  type EditorTab,
  type EditorTabs,
} from '../../model/editor-tabs.ts';
import { useWords } from '../../words/choose.ts';
import { LinkOpener } from './link-opener.tsx';
import { LinkedTabView } from './linked-tab-view.tsx';
import { TabView, type TabViewProps } from './tab-view.tsx';
import type { ChangeTabs } from './use-editor-tabs.ts';

interface Props extends Omit<TabViewProps, 'tab' | 'isActive' | 'onText'> {
  readonly tabs: EditorTabs;
  readonly onChange: ChangeTabs;
}

/** The editor tabs: their titles, and the editor and results of the active one. */
export function Desk({ tabs, onChange, range, dialect, onUse, ...shared }: Props) {
  const viewOf = (tab: EditorTab) => {
    const { id, settings } = tab;
    const common = {
      ...shared,
      tab,
      isActive: id === tabs.activeId,
      onText: (text: string) => onChange((before) => withText(before, id, text)),
    };
    if (settings === undefined)
      return <TabView key={id} {...common} range={range} dialect={dialect} onUse={onUse} />;
    return (
      <LinkedTabView
        key={id}
        {...common}
        settings={settings}
        onSettings={(changed) => onChange((before) => withSettings(before, id, changed))}
        onDetach={() => onChange((before) => withoutSettings(before, id))}
      />
    );
  };
  return (
    <div class="desk">
      <Tabs tabs={tabs} onChange={onChange} />
      <LinkOpener
        hasRoom={tabs.list.length < MAX_TABS}
        onOpen={(query) => onChange((before) => withLinked(before, query))}
      />
      {tabs.list.map(viewOf)}
    </div>
  );
}

function Tabs({
  tabs: { list, activeId },
  onChange,
}: {
  readonly tabs: EditorTabs;
  readonly onChange: ChangeTabs;
}) {
  const { query } = useWords();
  const strip = useRef<HTMLElement>(null);
  // A new tab may lie beyond the edge of a narrow window.
  useEffect(() => {
    const active = strip.current!.querySelector('[data-front=true]');
    active?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  }, [activeId]);
  return (
    <nav ref={strip} class="tabs" aria-label={query.sheets}>
      {list.map(({ id, text }) => {
        const title = titleOf(text) || query.emptySheet;
        return (
          <span key={id} class="tab" data-front={id === activeId}>
            <button
              type="button"
              aria-current={id === activeId}
              onClick={() => onChange((before) => ({ ...before, activeId: id }))}
            >
              {title}
            </button>
            {list.length > 1 && (
              <button
                type="button"
                class="close"
                aria-label={query.closeSheet(title)}
                onClick={() => onChange((before) => withoutTab(before, id))}
              >
                ×
              </button>
            )}
          </span>
        );
      })}
      <button
        type="button"
        class="quiet"
        aria-label={query.newSheet}
        title={query.newSheet}
        onClick={() => onChange(withNewTab)}
      >
        +
      </button>
    </nav>
  );
}
