/** Selectors for the time range and the refresh interval. */
import { timeText } from '../../model/table.ts';
import { LAST_MS } from '../../model/time-range.ts';
import { useWords } from '../../words/choose.ts';
import type { RangeControl } from './use-time-range.ts';

const REFRESH_MS = [0, 5000, 15_000, 60_000] as const;

/** `07-14 02:40:00 – 02:41:00`: omits the year, and the second date if it is the same. */
function betweenText(from: number, to: number): string {
  const [begin, end] = [from, to].map((at) => timeText(at, 0, 0).slice('2026-'.length, -1)) as [
    string,
    string,
  ];
  const day = begin.slice(0, 'MM-DD '.length);
  return `${begin} – ${end.startsWith(day) ? end.slice(day.length) : end}`;
}

/** Offers the preset ranges, and shows a range that was selected in a chart. */
export function RangeChoice({ control: { range, choose } }: { readonly control: RangeControl }) {
  const { query } = useWords();
  return (
    <select
      aria-label={query.range}
      value={range.kind === 'last' ? range.ms : ''}
      onChange={({ currentTarget }) => choose({ kind: 'last', ms: Number(currentTarget.value) })}
    >
      {range.kind === 'between' && <option value="">{betweenText(range.from, range.to)}</option>}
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
