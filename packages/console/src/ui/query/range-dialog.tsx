import type { TimeZone } from '@tdnode/common';
import type { TargetedSubmitEvent } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { parseRange, printRange } from '../../model/typed-range.ts';
import { useWords } from '../../words/choose.ts';
import type { RangeControl } from './use-time-range.ts';

interface Props {
  readonly control: RangeControl;
  readonly zone: TimeZone;
  readonly onClose: () => void;
}

/** Lets the user type both ends of the time range. */
export function RangeDialog({ control, zone, onClose }: Props) {
  const { typedRange: words, cancel } = useWords();
  const dialog = useRef<HTMLDialogElement>(null);
  const [text, setText] = useState(() => printRange(control.range, zone));
  const [errorMessage, setErrorMessage] = useState('');
  useEffect(() => dialog.current!.showModal(), []);
  const submit = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const parsed = parseRange(text, zone, Date.now());
    if (parsed.kind === 'invalid') return setErrorMessage(words.invalid(parsed.text));
    if (parsed.kind === 'reversed') return setErrorMessage(words.reversed);
    control.choose(parsed);
    dialog.current!.close();
  };
  return (
    <dialog ref={dialog} onClose={onClose} aria-label={words.title}>
      <form onSubmit={submit}>
        <h2>{words.title}</h2>
        {(['from', 'to'] as const).map((end) => (
          <label key={end}>
            {words[end]}
            <input
              type="text"
              autocomplete="off"
              spellcheck={false}
              required
              value={text[end]}
              onInput={({ currentTarget }) => setText({ ...text, [end]: currentTarget.value })}
            />
          </label>
        ))}
        <p class="hint">{words.help(zone.name)}</p>
        <p role="alert" class="trouble">
          {errorMessage}
        </p>
        <div class="buttons">
          <button type="button" onClick={() => dialog.current!.close()}>
            {cancel}
          </button>
          <button type="submit" class="primary">
            {words.apply}
          </button>
        </div>
      </form>
    </dialog>
  );
}
