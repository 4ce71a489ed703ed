/** Handles the rows that `keep` and `max_size` remove while a pipe is still working on them. */
import { MS_PER_DAY, formatTimestamp, timeZone } from '@tdnode/common';
import { sliceBatch } from '@tdnode/query';
import { timesOf } from '../local/digest.ts';
import type { Page } from './pages.ts';
import type { Pipe } from './pipe.ts';

/** Leaves out the rows that have expired, or gone to a size limit, since the page's range was chosen. */
export function withoutExpired(pipe: Pipe, { layout, spans }: Page): Page {
  const { from } = pipe.kept(layout.name, 'both');
  const kept = spans
    .filter(({ to }) => to >= from)
    .map((span) => {
      if (span.from >= from) return span;
      const first = timesOf(span.batch).findLastIndex((time) => time < from) + 1;
      return { ...span, from, batch: sliceBatch(span.batch, first, span.batch.rows) };
    });
  return { layout, spans: kept };
}

/** The `keep` of the source, if it is shorter than the time since `sinceMs`. */
export function outlastedKeep(
  { outflow, scope, environment }: Pipe,
  sinceMs: number,
): number | undefined {
  const { options, keeps } = outflow.source;
  const days = Math.min(
    options.keep[2],
    ...keeps.flatMap((one) => (scope.includes(one.name) ? one.days : [])),
  );
  return environment.clock.now() - sinceMs > days * MS_PER_DAY ? days : undefined;
}

/** For the rows before a time that a full target has removed, or would remove at once. */
export function describeTargetCut(beforeMs: number): string {
  return `the target lacks rows before ${printMs(beforeMs)}, for which its max_size leaves no room; raise that limit, and run repair pipe`;
}

/** A time for a message, which may be read in any zone. */
export function printMs(ms: number): string {
  return formatTimestamp(ms, 'ms', timeZone('UTC'), 'rfc3339');
}
