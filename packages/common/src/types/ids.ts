/**
 * Ids that must not be confused have distinct (branded) types; at run time they are plain numbers.
 */
declare const brand: unique symbol;
type Branded<B extends string> = number & { readonly [brand]: B };

/** A vgroup's id, from 2 up; 1 is the mnode's own. */
export type VgId = Branded<'VgId'>;
/** The Raft term in which a version was written. */
export type Term = Branded<'Term'>;
