/** The address of a supertable's page. Pure. */

/** A supertable and its database. */
export interface SupertableName {
  readonly db: string;
  readonly name: string;
}

const PREFIX = '#query/supertable?';

/** The URL fragment of its page. */
export function supertableLink({ db, name }: SupertableName): string {
  return `${PREFIX}${new URLSearchParams({ db, name })}`;
}

/** Undefined if the fragment is that of another page. */
export function linkedSupertable(hash: string): SupertableName | undefined {
  if (!hash.startsWith(PREFIX)) return undefined;
  const parameters = new URLSearchParams(hash.slice(PREFIX.length));
  const [db, name] = [parameters.get('db'), parameters.get('name')];
  return db && name ? { db, name } : undefined;
}
