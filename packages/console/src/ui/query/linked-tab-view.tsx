import { timeZone } from '@tdnode/common';
import { useEffect, useMemo } from 'preact/hooks';
import type { QuerySettings } from '../../model/query-link.ts';
import { useWords } from '../../words/choose.ts';
import { TabView, type TabViewProps } from './tab-view.tsx';
import { useTimeRange } from './use-time-range.ts';

interface Props extends Omit<TabViewProps, 'range' | 'dialect' | 'onUse'> {
  readonly settings: QuerySettings;
  readonly onSettings: (changed: Partial<QuerySettings>) => void;
  /** Makes it an ordinary tab. */
  readonly onDetach: () => void;
}

/**
 * A tab that a link opened. It has its own settings, because changing the shared ones would rerun
 * the reader's other tabs, and point their statements at another database.
 */
export function LinkedTabView({ settings, onSettings, onDetach, session, ...rest }: Props) {
  const { linked } = useWords();
  const { db, dialect, zone } = settings;
  const ownSession = useMemo(() => ({ ...session, db, zone: timeZone(zone) }), [session, db, zone]);
  const range = useTimeRange(settings.range);
  useEffect(() => onSettings({ range: range.range }), [range.range]);
  return (
    <>
      <aside class="link-note" hidden={!rest.isActive}>
        <p>{linked.note(zone)}</p>
        <button type="button" class="quiet" onClick={onDetach}>
          {linked.detach}
        </button>
      </aside>
      <TabView
        {...rest}
        session={ownSession}
        range={range}
        dialect={{ chosen: dialect, choose: (next) => onSettings({ dialect: next }) }}
        onUse={(name) => onSettings({ db: name })}
      />
    </>
  );
}
