/** Ids that must not be swapped carry a brand; at run time they are plain numbers. */
declare const brand: unique symbol;
type Branded<B extends string> = number & { readonly [brand]: B };

/** A vgroup's id, from 2 up; 1 is the mnode's own. */
export type VgId = Branded<'VgId'>;
/** The Raft log index of a write in a vgroup: consecutive from 1, and below 2⁵³. */
export type Version = Branded<'Version'>;
/** The Raft term in which a version was written. */
export type Term = Branded<'Term'>;
/** A table's cluster-wide id: assigned by the mnode, below 2⁵³, never reused. */
export type TableUid = Branded<'TableUid'>;
/** A table's dense id within a vgroup: assigned by the vnode in WAL order, from 1, never reused. */
export type Tid = Branded<'Tid'>;
