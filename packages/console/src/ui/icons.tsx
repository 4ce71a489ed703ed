/** SVG icons, drawn in the colour of the surrounding text. */
import type { ComponentChildren } from 'preact';

function Icon({ children, size = 20 }: { readonly children: ComponentChildren; size?: number }) {
  return (
    <svg
      class="icon"
      width={size}
      height={size}
      viewBox="0 0 20 20"
      fill="none"
      stroke="currentColor"
      stroke-width="1.5"
      stroke-linecap="round"
      stroke-linejoin="round"
      aria-hidden="true"
    >
      {children}
    </svg>
  );
}

/** The logo: two hosts that share four tiles. */
export function Mark({ size = 22 }: { readonly size?: number }) {
  return (
    <svg width={size} height={size} viewBox="0 0 22 22" aria-hidden="true">
      <rect class="mark-a" x="1" y="11.5" width="9" height="9" rx="2" />
      <rect class="mark-b" x="1" y="1" width="9" height="9" rx="2" />
      <rect class="mark-c" x="11.5" y="11.5" width="9" height="9" rx="2" />
      <rect class="mark-d" x="11.5" y="1" width="9" height="9" rx="2" />
    </svg>
  );
}

/** The navigation icon of each page. */
export const pageIcons = {
  cluster: () => (
    <Icon>
      <path d="M3 17V8l4-3 4 3v9M11 17v-6l3-2.2L17 11v6M2 17h16" />
    </Icon>
  ),
  query: () => (
    <Icon>
      <path d="M4 6l4 4-4 4M10 15h6" />
    </Icon>
  ),
  health: () => (
    <Icon>
      <path d="M2 10h4l2-5 4 10 2-5h4" />
    </Icon>
  ),
  alerts: () => (
    <Icon>
      <path d="M4 14h12l-1.5-2.5V8a4.5 4.5 0 0 0-9 0v3.5zM8.5 17h3" />
    </Icon>
  ),
  streams: () => (
    <Icon>
      <path d="M2 5q4-3 8 0t8 0M2 10q4-3 8 0t8 0M2 15q4-3 8 0t8 0" />
    </Icon>
  ),
  balance: () => (
    <Icon>
      <path d="M10 3v14M6.5 17h7M4.5 6h11M2 12l2.5-6L7 12zM13 12l2.5-6 2.5 6z" />
    </Icon>
  ),
  recovery: () => (
    <Icon>
      <path d="M7 4L3.5 7.5 7 11M3.5 7.5H12a4.5 4.5 0 0 1 0 9H8" />
    </Icon>
  ),
  import: () => (
    <Icon>
      <path d="M10 3v9M6.5 8.5L10 12l3.5-3.5M3 13v3.5h14V13" />
    </Icon>
  ),
  people: () => (
    <Icon>
      <circle cx="10" cy="7" r="3" />
      <path d="M4 17c.6-3 3-4.5 6-4.5s5.400 1.500 6 4.500" />
    </Icon>
  ),
} as const;

/** The light/dark theme icon. */
export function ThemeIcon() {
  return (
    <Icon size={18}>
      <circle cx="10" cy="10" r="6.500" />
      <path d="M10 3.500a6.500 6.500 0 0 1 0 13z" fill="currentColor" />
    </Icon>
  );
}

/** Drawn, because a system without Chinese fonts cannot show that language's name. */
export function LanguageIcon() {
  return (
    <Icon>
      <path d="M2 5h9M6.500 3v2M9.200 5c-.800 3.500-3 6-6.700 7.500M4.200 7.500c1 2 2.600 3.500 4.800 4.500" />
      <path d="m10.500 17 3.500-8.500 3.500 8.500M11.700 14.300h4.600" />
    </Icon>
  );
}

/** A question mark in a circle. */
export function HelpIcon() {
  return (
    <Icon>
      <circle cx="10" cy="10" r="7" />
      <path d="M8 8.200a2 2 0 1 1 3 1.700c-.600.400-1 .700-1 1.400M10 13.700v.100" />
    </Icon>
  );
}
