import type { TimeZone } from '@tdnode/common';
import { countText } from '../../model/format.ts';
import { PRECISIONS, type PointTimes } from '../../model/line-protocol.ts';
import { timeText } from '../../model/time-text.ts';
import { useWords } from '../../words/choose.ts';

interface Props {
  readonly times: PointTimes;
  readonly zone: TimeZone;
  readonly onPrecision: (precision: string) => void;
}

/** The preview of line protocol: a choice of precision, and the times that it gives. */
export function LinesPreview({ times, zone, onPrecision }: Props) {
  const words = useWords().import;
  const { points, isWhole, precision, rangeMs } = times;
  const text = (ms: number): string => timeText(ms, zone, { digits: 3, withOffset: true });
  return (
    <section class="preview">
      <p class="hint">{words.lines}</p>
      <div class="import-target">
        <label>
          {words.precision}
          <select
            value={precision ?? ''}
            onChange={({ currentTarget }) => onPrecision(currentTarget.value)}
          >
            <option value="">{words.automatic}</option>
            {PRECISIONS.map((unit) => (
              <option key={unit} value={unit}>
                {words.precisions[unit]}
              </option>
            ))}
          </select>
        </label>
      </div>
      {precision === undefined ? (
        <p class="trouble">{words.choosePrecision}</p>
      ) : (
        <p>
          {!isWhole && words.sampled(countText(points))}
          {rangeMs === undefined ? words.noTimes : words.range(text(rangeMs[0]), text(rangeMs[1]))}
        </p>
      )}
    </section>
  );
}
