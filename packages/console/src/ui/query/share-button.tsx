/** Makes a link to the query in an editor tab. */
import type { SqlDialect } from '@tdnode/common';
import type { TargetedSubmitEvent } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { countText } from '../../model/format.ts';
import { MAX_LINK_LENGTH, queryLink, type QuerySettings } from '../../model/query-link.ts';
import { usesRange, type TimeRange } from '../../model/time-range.ts';
import { defaultDialect, type Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { copyText } from '../clipboard.ts';
import { useListing } from '../list.tsx';
import { mayHaveSecret } from './stored-statements.ts';

interface Props {
  readonly text: string;
  readonly session: Session;
  readonly dialect: SqlDialect | undefined;
  readonly range: TimeRange;
}

const LOOPBACK: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '[::1]']);

/** The button, and its dialog. */
export function ShareButton(props: Props) {
  const { share } = useWords();
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      <button type="button" disabled={props.text.trim() === ''} onClick={() => setIsOpen(true)}>
        {share.open}
      </button>
      {isOpen && <ShareDialog {...props} onClose={() => setIsOpen(false)} />}
    </>
  );
}

interface Link {
  /** Undefined if the text is too long. */
  readonly url: string | undefined;
  readonly hasDialect: boolean;
}

async function linkOf({ text, session, dialect, range }: Props): Promise<Link> {
  const settings: QuerySettings = {
    db: session.db,
    // The reader's default may be another, so the link names the dialect that applies here.
    dialect: dialect ?? (await defaultDialect(session)),
    zone: session.zone.name,
    range: usesRange(text) ? range : undefined,
  };
  const fragment = queryLink({ text, settings });
  const url = `${location.origin}${location.pathname}${fragment}`;
  return {
    url: fragment.length <= MAX_LINK_LENGTH ? url : undefined,
    hasDialect: settings.dialect !== undefined,
  };
}

/** What the sender should know about a link. */
function Remarks({ link, text }: { readonly link: Link; readonly text: string }) {
  const { share } = useWords();
  if (link.url === undefined)
    return <p class="trouble">{share.tooLong(countText(MAX_LINK_LENGTH))}</p>;
  return (
    <>
      <p class="hint">{share.help}</p>
      {LOOPBACK.has(location.hostname) && <p class="hint">{share.isLocal(location.hostname)}</p>}
      {!link.hasDialect && <p class="hint">{share.noDialect}</p>}
      {mayHaveSecret(text) && <p class="trouble">{share.hasSecret}</p>}
    </>
  );
}

function ShareDialog({ onClose, ...query }: Props & { readonly onClose: () => void }) {
  const words = useWords();
  const { share } = words;
  const dialog = useRef<HTMLDialogElement>(null);
  const field = useRef<HTMLInputElement>(null);
  const [copying, setCopying] = useState<'notTried' | 'copied' | 'refused'>('notTried');
  const listing = useListing(async () => [await linkOf(query)], []);
  const link = listing.rows?.[0];
  const url = link?.url ?? '';
  useEffect(() => dialog.current!.showModal(), []);
  useEffect(() => field.current!.select(), [url]);
  const copy = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    // Safari copies only while something is selected.
    field.current!.select();
    setCopying(copyText(url) ? 'copied' : 'refused');
  };
  return (
    <dialog ref={dialog} onClose={onClose} aria-label={share.title}>
      <form onSubmit={copy}>
        <h2>{share.title}</h2>
        <input ref={field} type="text" readOnly aria-label={share.link} value={url} />
        {link !== undefined && <Remarks link={link} text={query.text} />}
        <p role="alert" class="trouble">
          {copying === 'refused' ? share.notCopied : listing.errorMessage}
        </p>
        <div class="buttons">
          <button type="button" onClick={() => dialog.current!.close()}>
            {words.close}
          </button>
          <button type="submit" class="primary" disabled={url === ''}>
            {copying === 'copied' ? words.copied : words.copy}
          </button>
        </div>
      </form>
    </dialog>
  );
}
