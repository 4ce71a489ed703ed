import { useMemo } from 'preact/hooks';
import { browserZone, chooseZone, type Session } from '../net/session.ts';
import { useWords } from '../words/choose.ts';

interface Props {
  readonly session: Session;
  readonly onSession: (session: Session) => void;
}

/** Names the session's time zone, and offers the browser's, the server's and all others. */
export function ZoneChoice({ session, onSession }: Props) {
  const words = useWords().zone;
  const { zone, serverZone } = session;
  // The frame renders twice a second, and there are over 400 zones.
  const options = useMemo(() => {
    const [browser, server] = [browserZone()?.name, serverZone?.name];
    const all = new Set(['UTC', ...Intl.supportedValuesOf('timeZone'), zone.name]);
    const groups = [
      [words.browser, [browser]],
      [words.server, [server]],
      [words.others, [...all].filter((name) => name !== browser && name !== server)],
    ] as const;
    return groups.map(([label, names]) => (
      <optgroup key={label} label={label}>
        {names.map((name) => name !== undefined && <option key={name}>{name}</option>)}
      </optgroup>
    ));
  }, [words, session]);
  return (
    <select
      class="zone"
      aria-label={words.label}
      title={words.help}
      value={zone.name}
      onChange={({ currentTarget }) => onSession(chooseZone(session, currentTarget.value))}
    >
      {options}
    </select>
  );
}
