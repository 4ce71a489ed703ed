/** The building blocks of the sidebar. Each renders list items. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { useWords } from '../../words/choose.ts';
import type { Listing } from '../list.tsx';
import { SearchField } from '../search-field.tsx';
import { useCatalog } from './use-catalog.ts';

const FIRST_LIMIT = 100;

interface LeafProps {
  readonly name: string;
  readonly note?: string;
  readonly onClick: () => void;
}

function Label({ name, note = '', onClick }: LeafProps) {
  return (
    <>
      <button type="button" class="name" title={name} onClick={onClick}>
        {name}
      </button>
      <span class="note">{note}</span>
    </>
  );
}

/** A name with nothing below it. */
export function Leaf(props: LeafProps) {
  return (
    <li class="leaf">
      <Label {...props} />
    </li>
  );
}

interface BranchProps extends Omit<LeafProps, 'onClick'> {
  /** By default, a click on the name opens or closes the branch. */
  readonly onClick?: () => void;
  readonly startsOpen?: boolean;
  readonly children: ComponentChildren;
}

/** A name whose children are mounted only while it is open. */
export function Branch({ onClick, startsOpen = false, children, ...label }: BranchProps) {
  const [chosen, setChosen] = useState<boolean | undefined>();
  const isOpen = chosen ?? startsOpen;
  const toggle = (): void => setChosen(!isOpen);
  return (
    <li>
      <div class="branch">
        <button
          type="button"
          class="arrow"
          aria-expanded={isOpen}
          aria-label={label.name}
          onClick={toggle}
        />
        <Label {...label} onClick={onClick ?? toggle} />
      </div>
      {isOpen && <ul>{children}</ul>}
    </li>
  );
}

/** Says why a listing has no rows, or why they are out of date. */
export function ListingStatus({
  listing: { rows, errorMessage },
  empty,
}: {
  readonly listing: Listing<unknown>;
  readonly empty?: string | undefined;
}) {
  if (errorMessage !== '') return <li class="remark trouble">{errorMessage}</li>;
  if (empty === undefined || (rows !== undefined && rows.length > 0)) return null;
  return <li class="remark hint">{rows === undefined ? '…' : empty}</li>;
}

interface PagedProps<T> {
  /** Returns the first `limit` rows. Give the list another `key` when its query changes. */
  readonly load: (limit: number, signal: AbortSignal) => Promise<readonly T[]>;
  /** Shown if there are no rows. */
  readonly empty?: string | undefined;
  readonly children: (row: T) => ComponentChildren;
}

/** The first rows of a list of any length, and a button that doubles their number. */
export function Paged<T>({ load, empty, children }: PagedProps<T>) {
  const { query } = useWords();
  const [limit, setLimit] = useState(FIRST_LIMIT);
  // One further row tells whether there are more.
  const listing = useCatalog((signal) => load(limit + 1, signal), [limit]);
  const { rows = [] } = listing;
  return (
    <>
      <ListingStatus listing={listing} empty={empty} />
      {rows.slice(0, limit).map(children)}
      {rows.length > limit && (
        <li class="tree-tools">
          <button type="button" onClick={() => setLimit(limit * 2)}>
            {query.showMore}
          </button>
        </li>
      )}
    </>
  );
}

/** A search field among the items. */
export function Filter(props: Parameters<typeof SearchField>[0]) {
  return (
    <li>
      <SearchField {...props} />
    </li>
  );
}
