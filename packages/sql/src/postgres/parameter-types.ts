import { postgresTypeByOid, postgresTypes, type PostgresTypeName } from '@tdnode/common';
import type { ParameterReference } from '../ast/query.ts';

type Reference = Pick<ParameterReference, 'index' | 'isItem'>;

/** The oid of a parameter whose type is not known. */
export const OPEN_TYPE = 0;

/**
 * The types of a statement's parameters, while it is described. As in PostgreSQL, one that the
 * client has left open gets the type that its first use requires.
 */
export class ParameterTypes {
  readonly oids: number[];

  constructor(declared: readonly number[]) {
    this.oids = [...declared];
  }

  get isComplete(): boolean {
    return !this.oids.includes(OPEN_TYPE);
  }

  /** The type of the value or, for an array, of its items. Undefined while it is open. */
  get({ index }: Reference): PostgresTypeName | undefined {
    return postgresTypeByOid(this.oids[index]!)?.name;
  }

  isArray({ index }: Reference): boolean {
    const oid = this.oids[index]!;
    return postgresTypeByOid(oid)?.arrayOid === oid;
  }

  /** Does nothing if the parameter has a type. */
  infer({ index, isItem }: Reference, name: PostgresTypeName): void {
    if (this.oids[index] !== OPEN_TYPE) return;
    const { oid, arrayOid } = postgresTypes[name];
    this.oids[index] = isItem ? arrayOid : oid;
  }
}
