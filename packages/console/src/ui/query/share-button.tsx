/** Makes a link to the query in an editor tab. */
import type { SqlDialect } from '@tdnode/common';
import type { TargetedSubmitEvent } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { countText } from '../../model/format.ts';
import { MAX_LINK_LENGTH, queryLink } from '../../model/query-link.ts';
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
      <button
        type="button"
        class="quiet"
        disabled={props.text.trim() === ''}
        onClick={() => setIsOpen(true)}
      >
        {share.open}
      </button>
      {isOpen && <ShareDialog {...props} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function ShareDialog({
  text,
  session,
  dialect: chosen,
  range,
  onClose,
}: Props & { readonly onClose: () => void }) {
  const words = useWords();
  const { share } = words;
  const dialog = useRef<HTMLDialogElement>(null);
  const field = useRef<HTMLInputElement>(null);
  const [copying, setCopying] = useState<'notTried' | 'copied' | 'refused'>('notTried');
  useEffect(() => dialog.current!.showModal(), []);
  // The reader's default may be another, so the link names the dialect that applies here.
  const lookup = useListing(async () => [chosen ?? (await defaultDialect(session))], []);
  const dialect = chosen ?? lookup.rows?.[0];
  const isReady = chosen !== undefined || lookup.rows !== undefined || lookup.errorMessage !== '';
  const settings = {
    db: session.db,
    dialect,
    zone: session.zone.name,
    range: usesRange(text) ? range : undefined,
  };
  const fragment = queryLink({ text, settings });
  const fits = fragment.length <= MAX_LINK_LENGTH;
  const url = `${location.origin}${location.pathname}${fragment}`;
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
        {fits ? (
          <>
            <input
              ref={field}
              type="text"
              readOnly
              aria-label={share.link}
              value={isReady ? url : ''}
              onFocus={({ currentTarget }) => currentTarget.select()}
            />
            <p class="hint">{share.help}</p>
            {LOOPBACK.has(location.hostname) && (
              <p class="hint">{share.isLocal(location.hostname)}</p>
            )}
            {isReady && dialect === undefined && <p class="hint">{share.noDialect}</p>}
            {mayHaveSecret(text) && <p class="trouble">{share.hasSecret}</p>}
          </>
        ) : (
          <p class="trouble">{share.tooLong(countText(MAX_LINK_LENGTH))}</p>
        )}
        <p role="alert" class="trouble">
          {copying === 'refused' ? share.notCopied : lookup.errorMessage}
        </p>
        <div class="buttons">
          <button type="button" onClick={() => dialog.current!.close()}>
            {words.close}
          </button>
          {fits && (
            <button type="submit" class="primary" disabled={!isReady}>
              {copying === 'copied' ? words.copied : words.copy}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}
