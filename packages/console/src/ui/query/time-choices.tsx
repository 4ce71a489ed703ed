/** Selectors for the time range and the refresh interval. */
import type { TimeZone } from '@tdnode/common';
import { useState } from 'preact/hooks';
import { LAST_MS } from '../../model/time-range.ts';
import { timeText } from '../../model/time-text.ts';
import { useWords } from '../../words/choose.ts';
import { RangeDialog } from './range-dialog.tsx';
import type { RangeControl } from './use-time-range.ts';

const REFRESH_MS = [0, 5000, 15_000, 60_000] as const;

/** The values of the options that are no preset. */
const [CURRENT, TYPED] = ['current', 'typed'];

/** Offers the preset ranges and a typed one, and shows a range that was selected in a chart. */
export function RangeChoice({
  control,
  zone,
}: {
  readonly control: RangeControl;
  readonly zone: TimeZone;
}) {
  const { query, typedRange } = useWords();
  const [isTyping, setIsTyping] = useState(false);
  const { range } = control;
  const preset = LAST_MS.find((ms) => range.kind === 'last' && range.ms === ms);
  const choose = (value: string): void => {
    if (value === TYPED) setIsTyping(true);
    else if (value !== CURRENT) control.choose({ kind: 'last', ms: Number(value) });
  };
  return (
    <>
      <select
        aria-label={query.range}
        value={preset ?? CURRENT}
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      >
        {preset === undefined && (
          <option value={CURRENT}>
            {range.kind === 'last'
              ? query.last(range.ms)
              : `${timeText(range.from, zone)} – ${timeText(range.to, zone)}`}
          </option>
        )}
        {LAST_MS.map((ms) => (
          <option key={ms} value={ms}>
            {query.last(ms)}
          </option>
        ))}
        <option value={TYPED}>{typedRange.open}</option>
      </select>
      {isTyping && <RangeDialog control={control} zone={zone} onClose={() => setIsTyping(false)} />}
    </>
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
