/** Selectors for the time range and the refresh interval. */
import type { TimeZone } from '@tdnode/common';
import { LAST_MS } from '../../model/time-range.ts';
import { timeText } from '../../model/time-text.ts';
import { useWords } from '../../words/choose.ts';
import type { RangeControl } from './use-time-range.ts';

const REFRESH_MS = [0, 5000, 15_000, 60_000] as const;

/** Offers the preset ranges, and shows a range that was selected in a chart. */
export function RangeChoice({
  control: { range, choose },
  zone,
}: {
  readonly control: RangeControl;
  readonly zone: TimeZone;
}) {
  const { query } = useWords();
  return (
    <select
      aria-label={query.range}
      value={range.kind === 'last' ? range.ms : ''}
      onChange={({ currentTarget }) => choose({ kind: 'last', ms: Number(currentTarget.value) })}
    >
      {range.kind === 'between' && (
        <option value="">{`${timeText(range.from, zone)} – ${timeText(range.to, zone)}`}</option>
      )}
      {LAST_MS.map((ms) => (
        <option key={ms} value={ms}>
          {query.last(ms)}
        </option>
      ))}
    </select>
  );
}

/** Selects the refresh interval; 0 is off. */
export function RefreshChoice({
  ms,
  onChoose,
}: {
  readonly ms: number;
  readonly onChoose: (ms: number) => void;
}) {
  const { query } = useWords();
  return (
    <select
      aria-label={query.refresh}
      value={ms}
      onChange={({ currentTarget }) => onChoose(Number(currentTarget.value))}
    >
      {REFRESH_MS.map((one) => (
        <option key={one} value={one}>
          {one === 0 ? query.noRefresh : query.every(one / 1000)}
        </option>
      ))}
    </select>
  );
}
