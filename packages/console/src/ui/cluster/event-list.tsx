import type { TimeZone } from '@tdnode/common';
import type { ClusterEvent } from '../../model/cluster-events.ts';
import { timeText } from '../../model/time-text.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';

function eventText({ happened }: Words, event: ClusterEvent): string {
  switch (event.kind) {
    case 'copying':
    case 'moved':
      return happened[event.kind](event.vgIds, event.from, event.to);
    case 'copied':
    case 'master':
      return happened[event.kind](event.vgIds, event.to);
    case 'degraded':
    case 'offline':
      return happened[event.kind](event.dnode, event.reason);
    case 'created':
    case 'dropped':
      return happened[event.kind](event.db);
    default:
      return happened[event.kind](event.dnode);
  }
}

/** Lists recent cluster events, newest first. */
export function EventList({
  events,
  zone,
}: {
  readonly events: readonly ClusterEvent[];
  readonly zone: TimeZone;
}) {
  const words = useWords();
  return (
    <section class="happenings" aria-live="off">
      <h2>{words.cluster.log}</h2>
      {events.length === 0 && <p class="hint">{words.cluster.nothing}</p>}
      <ol>
        {events.map((event, i) => (
          <li key={`${events.length - i}${event.at}`}>
            <time>{timeText(event.at, zone)}</time>
            <span>{eventText(words, event)}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}
