import type { TargetedSubmitEvent } from 'preact';
import { useState } from 'preact/hooks';
import { isAuthError, errorMessageOf } from '../net/server-error.ts';
import { logIn, type Session } from '../net/session.ts';
import { useWords } from '../words/choose.ts';
import { Mark } from './icons.tsx';
import { ManualLink } from './manual-links.tsx';
import { Preferences, type LanguageChoice } from './preferences.tsx';

interface Props extends LanguageChoice {
  /** The server has rejected the previous session. */
  readonly isExpired: boolean;
  readonly onEnter: (session: Session) => void;
}

interface Fields {
  readonly user: HTMLInputElement;
  readonly password: HTMLInputElement;
}

/** The login form. It calls `onEnter` once the server has accepted the credentials. */
export function Login({ isExpired, onEnter, ...choice }: Props) {
  const words = useWords();
  const [errorMessage, setErrorMessage] = useState('');
  const [isBusy, setIsBusy] = useState(false);
  const submit = async (event: TargetedSubmitEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    const { user, password } = event.currentTarget.elements as unknown as Fields;
    setIsBusy(true);
    try {
      onEnter(await logIn(user.value, password.value));
    } catch (error) {
      setErrorMessage(isAuthError(error) ? words.login.wrong : errorMessageOf(error));
    } finally {
      setIsBusy(false);
    }
  };
  return (
    <main class="login">
      <form onSubmit={(event) => void submit(event)}>
        <h1>
          <Mark size={34} />
          {words.title}
        </h1>
        <p class="trouble" role="alert">
          {errorMessage || (isExpired ? words.login.over : '')}
        </p>
        <label>
          {words.login.user}
          <input name="user" autocomplete="username" required autofocus />
        </label>
        <label>
          {words.login.password}
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        <button type="submit" class="primary" disabled={isBusy}>
          {words.login.enter}
        </button>
        <p class="hint">{words.login.first}</p>
      </form>
      <ManualLink />
      <Preferences {...choice} />
    </main>
  );
}
