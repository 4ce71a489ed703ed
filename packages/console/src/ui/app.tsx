import { useEffect, useState } from 'preact/hooks';
import { saveSession, savedSession, type Session } from '../net/session.ts';
import {
  dictionaries,
  firstLanguage,
  keepLanguage,
  WordsContext,
  type Language,
} from '../words/choose.ts';
import { Frame } from './frame.tsx';
import { Login } from './login.tsx';

/** The root component: the login form, or the frame with the current page. */
export function App() {
  const [language, setLanguage] = useState<Language>(firstLanguage);
  const [session, setSession] = useState<Session | undefined>(savedSession);
  const [isExpired, setIsExpired] = useState(false);
  useEffect(() => {
    document.documentElement.lang = language;
  }, [language]);
  const choose = (next: Language): void => {
    keepLanguage(next);
    setLanguage(next);
  };
  const enter = (next: Session): void => {
    saveSession(next);
    setSession(next);
    setIsExpired(false);
  };
  const leave = (wasRefused: boolean): void => {
    saveSession(undefined);
    setSession(undefined);
    setIsExpired(wasRefused);
  };
  return (
    <WordsContext.Provider value={dictionaries[language]}>
      {session === undefined ? (
        <Login isExpired={isExpired} onEnter={enter} language={language} onLanguage={choose} />
      ) : (
        <Frame
          session={session}
          onSession={enter}
          onLeave={leave}
          language={language}
          onLanguage={choose}
        />
      )}
    </WordsContext.Provider>
  );
}
