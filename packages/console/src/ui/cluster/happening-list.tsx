import { clockText } from '../../model/format.ts';
import type { Happening } from '../../model/happenings.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';

function sentenceFor({ happened }: Words, one: Happening): string {
  switch (one.kind) {
    case 'copying':
    case 'moved':
      return happened[one.kind](one.vgIds, one.from, one.to);
    case 'copied':
    case 'master':
      return happened[one.kind](one.vgIds, one.to);
    case 'offline':
      return happened.offline(one.dnode, one.reason);
    case 'created':
    case 'dropped':
      return happened[one.kind](one.db);
    default:
      return happened[one.kind](one.dnode);
  }
}

/** Lists recent cluster events, newest first. */
export function HappeningList({ happenings }: { readonly happenings: readonly Happening[] }) {
  const words = useWords();
  return (
    <section class="happenings" aria-live="off">
      <h2>{words.cluster.log}</h2>
      {happenings.length === 0 && <p class="hint">{words.cluster.nothing}</p>}
      <ol>
        {happenings.map((one, i) => (
          <li key={`${happenings.length - i}${one.at}`}>
            <time>{clockText(one.at)}</time>
            <span>{sentenceFor(words, one)}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}
