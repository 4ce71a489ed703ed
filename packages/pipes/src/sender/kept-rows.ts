/** Handles the rows that `keep` and `max_size` remove while a pipe is still working on them. */
import { MS_PER_DAY } from '@tdnode/common';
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

/** Names the limit of the source that has removed rows from after `sinceMs`, if any has. */
export function outlastedLimit(
  { outflow, scope, environment }: Pipe,
  sinceMs: number,
): string | undefined {
  const { options, keeps, keptFromMs = -Infinity } = outflow.source;
  const days = Math.min(
    options.keep[2],
    ...keeps.flatMap((one) => (scope.includes(one.name) ? one.days : [])),
  );
  if (environment.clock.now() - sinceMs > days * MS_PER_DAY) return `keep ${days}`;
  return keptFromMs > sinceMs ? 'max_size' : undefined;
}
