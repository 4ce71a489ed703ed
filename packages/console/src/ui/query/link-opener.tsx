/** Opens the query that the page's URL carries. */
import { useEffect, useState } from 'preact/hooks';
import { MAX_TABS } from '../../model/editor-tabs.ts';
import { countText } from '../../model/format.ts';
import {
  MAX_LINK_LENGTH,
  isQueryLink,
  readQueryLink,
  type LinkFault,
  type LinkedQuery,
} from '../../model/query-link.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';

interface Props {
  /** Whether another tab can be added without dropping one. */
  readonly hasRoom: boolean;
  readonly onOpen: (query: LinkedQuery) => void;
}

type Obstacle = LinkFault | { readonly kind: 'noRoom' };

function textOf({ linked }: Words, obstacle: Obstacle): string {
  switch (obstacle.kind) {
    case 'noRoom':
      return linked.noRoom(MAX_TABS);
    case 'tooLong':
      return `${linked.refused} ${linked.tooLong(countText(MAX_LINK_LENGTH))}`;
    case 'invalid':
      return `${linked.refused} ${linked.invalid(obstacle.parameter)}`;
    case 'damaged':
    case 'newer':
      return `${linked.refused} ${linked[obstacle.kind]}`;
  }
}

/** Keeps a reload from opening the link again, and lets the same link be pasted a second time. */
function removeLinkFromUrl(): void {
  history.replaceState(null, '', '#query');
}

/**
 * Opens the link in the URL, and renders nothing unless that fails. It then shows the reason, and
 * the link stays in the URL until the user dismisses that.
 */
export function LinkOpener({ hasRoom, onOpen }: Props) {
  const words = useWords();
  const [obstacle, setObstacle] = useState<Obstacle | undefined>();
  useEffect(() => {
    const open = (): void => {
      setObstacle(undefined);
      if (!isQueryLink(location.hash)) return;
      // A modal dialog would block the page, unseen, once its tab is hidden.
      for (const dialog of document.querySelectorAll<HTMLDialogElement>('.desk dialog'))
        dialog.close();
      const link = readQueryLink(location.hash);
      if (link.kind !== 'query') return setObstacle(link);
      if (!hasRoom) return setObstacle({ kind: 'noRoom' });
      removeLinkFromUrl();
      onOpen(link);
    };
    open();
    addEventListener('hashchange', open);
    return () => removeEventListener('hashchange', open);
  }, [hasRoom]);
  if (obstacle === undefined) return null;
  const dismiss = (): void => {
    removeLinkFromUrl();
    setObstacle(undefined);
  };
  return (
    <aside class="link-note refused">
      <p role="alert">{textOf(words, obstacle)}</p>
      <button type="button" class="quiet" onClick={dismiss}>
        {words.close}
      </button>
    </aside>
  );
}
