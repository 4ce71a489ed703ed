import type { SupertableName } from '../../model/supertable-link.ts';
import type { Session } from '../../net/session.ts';
import type { ColumnInfo } from '../query/schema.ts';

/** What the panels of a supertable's page know of it. */
export interface Supertable extends SupertableName {
  readonly session: Session;
  /** Its name with its database, as SQL. */
  readonly sql: string;
  readonly columns: readonly ColumnInfo[];
  /** Its first column, as SQL. */
  readonly time: string;
  /** The panels load again when this changes. They do not poll, because a count may read much. */
  readonly version: number;
}
