/** Statements that name the index of a tag; not in 2.1.2. */
import type { TableName } from './name.ts';
import type { Span } from './span.ts';

/** `create index [if not exists] i on m (site)`. */
export interface CreateIndex extends Span {
  readonly kind: 'createIndex';
  readonly ifNotExists: boolean;
  readonly name: string;
  readonly table: TableName;
  readonly tag: string;
}

/** `drop index [if exists] [d.]i`. */
export interface DropIndex extends Span {
  readonly kind: 'dropIndex';
  readonly ifExists: boolean;
  readonly index: TableName;
}

/** Either of them. */
export type IndexStatement = CreateIndex | DropIndex;
