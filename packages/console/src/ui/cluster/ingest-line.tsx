import { shortCount } from '../../model/format.ts';
import type { Rate } from '../../model/ingest-rate.ts';
import { useWords } from '../../words/choose.ts';

const [WIDTH, HEIGHT] = [180, 40];
const SPAN_MS = 60_000;

/**
 * A sparkline of rows per second over the last minute, which shows that writes continue while
 * vnodes move.
 */
export function IngestLine({
  rates,
  at,
}: {
  readonly rates: readonly Rate[];
  readonly at: number;
}) {
  const words = useWords();
  const shown = rates.filter((rate) => at - rate.at <= SPAN_MS);
  const highest = Math.max(1, ...shown.map(({ perSecond }) => perSecond));
  const now = shown.at(-1)?.perSecond ?? 0;
  const points = shown.map(({ at: when, perSecond }) => {
    const x = WIDTH - ((at - when) / SPAN_MS) * WIDTH;
    return `${x.toFixed(1)},${(HEIGHT - 2 - (perSecond / highest) * (HEIGHT - 6)).toFixed(1)}`;
  });
  const first = points[0]?.split(',', 1)[0] ?? '0';
  return (
    <p class="ingest">
      <svg width={WIDTH} height={HEIGHT} aria-hidden="true">
        <path class="area" d={`M${first},${HEIGHT}L${points.join('L')}L${WIDTH},${HEIGHT}Z`} />
        <path class="line" d={`M${points.join('L')}`} />
      </svg>
      <span>
        <b>{shortCount(Math.round(now))}</b> {words.cluster.rowsPerSecond}
      </span>
    </p>
  );
}
