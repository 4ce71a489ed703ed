/** Statements over REST as one user, in the database `d`. */
import { WARNING_HEADER } from '@tdnode/common';
import type { ServerClient } from '@tdnode/testkit';
import { ProtocolClient } from '../../protocols/test/protocol-client.ts';

export const NO_RIGHTS = 771;
export const NO_TABLE = 866;
/** The password of all users but root. */
export const PASSWORD = 'pw';

export type Dialect = 2 | 3 | 3.3;

export class Login extends ProtocolClient {
  readonly user: string;
  readonly password: string;

  constructor(
    server: ServerClient,
    user: string,
    password = user === 'root' ? 'taosdata' : PASSWORD,
  ) {
    super(server, `${user}:${password}`);
    this.user = user;
    this.password = password;
  }

  /** A failure has a `code` other than 0, and its message and detail in `error`. */
  async ask(statement: string, dialect: Dialect = 3) {
    // Only this format has the lists of dialect 3.3.
    const format = dialect === 3.3 ? '&response_format=3' : '';
    const { text, headers } = await this.post(
      `/rest/sqlt/d?dialect=${dialect}${format}`,
      statement,
    );
    const { code = 0, desc, column_meta: columns = [], data = [] } = JSON.parse(text);
    const head: string[] = columns.map(([name]) => name);
    const error = code === 0 ? '' : `${desc}: ${headers.get('x-taos-detail')}`;
    const warning = decodeURIComponent(headers.get(WARNING_HEADER) ?? '');
    return { code, error, warning, head, rows: data as unknown[][] };
  }

  /** Runs statements that must succeed, and returns the rows of the last. */
  async run(...statements: readonly string[]): Promise<readonly (readonly unknown[])[]> {
    let last: readonly (readonly unknown[])[] = [];
    for (const statement of statements) {
      const { code, error, rows } = await this.ask(statement);
      if (code !== 0) throw new Error(`${this.user}: ${statement}: ${error}`);
      last = rows;
    }
    return last;
  }

  /** The sorted values of a result's first column. */
  async column(statement: string): Promise<unknown[]> {
    return (await this.run(statement)).map(([value]) => value).toSorted();
  }

  async names(list: string): Promise<string[]> {
    return (await this.column(list)).map(String);
  }

  async code(statement: string, dialect: Dialect = 3): Promise<number> {
    return (await this.ask(statement, dialect)).code;
  }
}

/** Creates a user who has only these grants, such as `read on d.m`. */
export async function createUser(
  server: ServerClient,
  name: string,
  ...grants: readonly string[]
): Promise<Login> {
  await new Login(server, 'root').run(
    `create user ${name} pass '${PASSWORD}' privilege none`,
    ...grants.map((grant) => `grant ${grant} to ${name}`),
  );
  return new Login(server, name);
}
