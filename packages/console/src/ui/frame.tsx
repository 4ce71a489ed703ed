import { useCallback, useEffect, useState } from 'preact/hooks';
import { isUserDatabase } from '../model/cluster-state.ts';
import { linkedSupertable, supertableLink, type SupertableName } from '../model/supertable-link.ts';
import type { Session } from '../net/session.ts';
import { useWords } from '../words/choose.ts';
import { ActionContext, ActionDialog, type Action } from './action.tsx';
import { AlertsPage } from './alerts/alerts-page.tsx';
import { BalancePage } from './balance/balance-page.tsx';
import { ClusterPage } from './cluster/cluster-page.tsx';
import { HealthPage } from './health/health-page.tsx';
import { ImportPage } from './import/import-page.tsx';
import { Mark, pageIcons } from './icons.tsx';
import { HelpLink, ManualLink } from './manual-links.tsx';
import { UsersPage } from './people/users-page.tsx';
import { Preferences, type LanguageChoice } from './preferences.tsx';
import { QueryPage } from './query/query-page.tsx';
import { DropNotices } from './recovery/drop-notice.tsx';
import { RecoveryPage } from './recovery/recovery-page.tsx';
import { StreamsPage } from './streams/streams-page.tsx';
import { SupertablePage } from './supertable/supertable-page.tsx';
import { useCluster, type Live } from './use-cluster.ts';
import { ZoneChoice } from './zone-choice.tsx';

/** In navigation order. */
const PAGES = [
  'cluster',
  'query',
  'health',
  'alerts',
  'streams',
  'balance',
  'recovery',
  'import',
  'people',
] as const;
type Page = (typeof PAGES)[number];

interface Props extends LanguageChoice {
  readonly session: Session;
  readonly onSession: (session: Session) => void;
  /** `wasRefused`: the server has rejected the login. */
  readonly onLeave: (wasRefused: boolean) => void;
}

/** What the URL fragment names. A supertable's page belongs to Query. */
interface Route {
  readonly page: Page;
  readonly supertable: SupertableName | undefined;
}

function routeOfHash(): Route {
  const name = location.hash.slice(1).split('/', 1)[0];
  const page = PAGES.find((one) => one === name) ?? 'cluster';
  return { page, supertable: linkedSupertable(location.hash) };
}

function useRoute(): Route {
  const [route, setRoute] = useState(routeOfHash);
  useEffect(() => {
    const listen = (): void => setRoute(routeOfHash());
    addEventListener('hashchange', listen);
    return () => removeEventListener('hashchange', listen);
  }, []);
  // A fragment such as `#import/programs` names a part that was hidden when the browser looked for it.
  useEffect(() => {
    const part = document.getElementById(location.hash.slice(1));
    (part ?? document.body).scrollIntoView();
  }, [route]);
  return route;
}

/** Users other than root come for their data, so they begin on Query, unless the URL names a page. */
function useFirstPage({ state }: Live): void {
  const privilege = state?.here['dnode']?.privilege;
  useEffect(() => {
    if (privilege === undefined || privilege === 'super' || location.hash !== '') return;
    // Without any data, the Cluster page says how to get some.
    if (Object.keys(state!.databases).some(isUserDatabase)) location.replace('#query');
  }, [privilege]);
}

/** The layout around every page: navigation, the current user and the connection status. */
export function Frame({ session, onSession, onLeave, ...choice }: Props) {
  const words = useWords();
  const { page, supertable } = useRoute();
  const live = useCluster(session, () => onLeave(true));
  useFirstPage(live);
  useEffect(() => {
    document.title = `${supertable?.name ?? words.pages[page]} · ${words.title}`;
  }, [page, supertable, words]);
  // A running script may ask while a dialog is open. It must not replace what the user is confirming.
  const [[action], setActions] = useState<readonly Action[]>([]);
  const openAction = useCallback((next: Action) => setActions((all) => [...all, next]), []);
  const closeAction = (): void => {
    setActions((all) => all.slice(1));
    action?.onClose?.();
  };
  return (
    <ActionContext.Provider value={openAction}>
      <div class="frame">
        <header class="top">
          <button
            type="button"
            class="skip"
            onClick={() => document.querySelector('main')?.focus()}
          >
            {words.skip}
          </button>
          <a class="brand" href="#cluster" aria-label={words.title}>
            <Mark />
            <span>{words.title}</span>
          </a>
          <Navigation page={page} />
          <ZoneChoice session={session} onSession={onSession} />
          <HelpLink topic={supertable === undefined ? page : 'supertable'} />
          <Preferences {...choice} />
          <button
            type="button"
            class="quiet who"
            title={session.user}
            onClick={() => onLeave(false)}
          >
            <span class="user">{session.user}</span>
            {words.login.leave}
          </button>
        </header>
        <Connection live={live} />
        <DropNotices session={session}>
          <Pages page={page} supertable={supertable} live={live} session={session} />
        </DropNotices>
        {page !== 'query' && (
          <footer class="release">
            <span>{live.state?.here['dnode']?.release}</span>
            <ManualLink />
          </footer>
        )}
        {action !== undefined && (
          <ActionDialog key={action} action={action} session={session} onClose={closeAction} />
        )}
      </div>
    </ActionContext.Provider>
  );
}

function Navigation({ page }: { readonly page: Page }) {
  const words = useWords();
  return (
    <nav>
      {PAGES.map((name) => {
        const PageIcon = pageIcons[name];
        return (
          <a key={name} href={`#${name}`} aria-current={name === page ? 'page' : undefined}>
            <PageIcon />
            <span>{words.pages[name]}</span>
          </a>
        );
      })}
    </nav>
  );
}

function Pages({
  page,
  supertable,
  live,
  session,
}: Route & {
  readonly live: Live;
  readonly session: Session;
}) {
  const [sample, setSample] = useState<{ readonly db: string } | undefined>();
  const onSample = (db: string): void => {
    setSample({ db });
    location.assign('#query');
  };
  const [request, setRequest] = useState<{ readonly sql: string } | undefined>();
  const onRun = (sql: string): void => {
    setRequest({ sql });
    location.assign('#query');
  };
  const showsEditor = page === 'query' && supertable === undefined;
  return (
    <main tabIndex={-1}>
      {page === 'cluster' && <ClusterPage live={live} session={session} onSample={onSample} />}
      {page === 'health' && <HealthPage live={live} session={session} />}
      {page === 'alerts' && <AlertsPage session={session} />}
      {page === 'streams' && <StreamsPage live={live} session={session} />}
      {page === 'balance' && <BalancePage live={live} session={session} />}
      {page === 'recovery' && <RecoveryPage live={live} session={session} />}
      {page === 'people' && <UsersPage live={live} session={session} />}
      {supertable !== undefined && (
        <SupertablePage
          key={supertableLink(supertable)}
          {...supertable}
          session={session}
          onRun={onRun}
        />
      )}
      <div hidden={page !== 'import'}>
        <ImportPage live={live} session={session} onSample={onSample} />
      </div>
      <div hidden={!showsEditor} class="query-shell">
        <QueryPage
          live={live}
          session={session}
          isShown={showsEditor}
          request={request}
          sample={sample}
        />
      </div>
    </main>
  );
}

function Connection({ live }: { readonly live: Live }) {
  const words = useWords();
  const trouble = live.state?.here['dnode']?.trouble ?? '';
  const text = live.isLost ? words.connection.lost : trouble && words.connection.noMaster(trouble);
  return (
    <p class="connection" role="status">
      {text}
    </p>
  );
}
