import type { ComponentChildren } from 'preact';

function reveal(element: Element | null): void {
  element?.scrollIntoView({ block: 'nearest' });
}

/** Scrolls its content into view once it has loaded, for a result that may appear below the window. */
export function Revealed({
  isLoaded,
  children,
}: {
  readonly isLoaded: boolean;
  readonly children: ComponentChildren;
}) {
  return (
    <div class="revealed" ref={isLoaded ? reveal : null}>
      {children}
    </div>
  );
}
