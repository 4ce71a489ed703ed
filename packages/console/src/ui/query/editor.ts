import {
  autocompletion,
  closeBrackets,
  closeCompletion,
  completeFromList,
  completionKeymap,
} from '@codemirror/autocomplete';
import { sql, SQLDialect, type SQLNamespace } from '@codemirror/lang-sql';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { setDiagnostics } from '@codemirror/lint';
import { Compartment, EditorState, type Extension } from '@codemirror/state';
import { EditorView, keymap } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { minimalSetup } from 'codemirror';
import { statementAt, statementsOf, type Span } from '../../model/statements.ts';
import { functions, keywords } from 'console:dialect';

/** A statement and its position in the editor. */
export interface EditorStatement {
  readonly span: Span;
  readonly text: string;
}

const TYPES =
  'timestamp bool tinyint smallint int bigint unsigned float double binary nchar varchar varbinary json';

/** Keywords that the parser does not reserve. */
const UNRESERVED =
  'async backup backups balance delete dropped job jobs partition pivot purge recalculate restore split undo undrop until verify vgroup';

/** Only single words can be completed: `count distinct` is `count`. */
const functionList = functions
  .filter(([name]) => !name.includes(' '))
  .map(([name, usage, help]) => ({
    label: name,
    apply: `${name}(`,
    type: 'function',
    detail: /^\w+(\([^)]*\))/u.exec(usage)?.[1] ?? '',
    info: help,
  }));

const dialect = SQLDialect.define({
  keywords: [...keywords.filter((word) => !TYPES.includes(word)), UNRESERVED].join(' '),
  types: TYPES,
  backslashEscapes: true,
  doubleQuotedStrings: true,
  identifierQuotes: '`',
  specialVar: '$',
});

const colours = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--syntax-keyword)', fontWeight: '550' },
  { tag: tags.string, color: 'var(--syntax-string)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--syntax-number)' },
  { tag: [tags.typeName, tags.special(tags.name)], color: 'var(--syntax-type)' },
  { tag: tags.comment, color: 'var(--quiet)', fontStyle: 'italic' },
]);

const theme = EditorView.theme({
  '&': { height: '100%', fontSize: '14px', color: 'var(--ink)', backgroundColor: 'transparent' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.6', padding: '10px 4px' },
  '.cm-content': { caretColor: 'var(--accent)' },
  '.cm-cursor': { borderLeftColor: 'var(--accent)', borderLeftWidth: '2px' },
  '.cm-selectionBackground, &.cm-focused .cm-selectionBackground': {
    background: 'var(--selection) !important',
  },
  '.cm-tooltip': {
    background: 'var(--surface)',
    color: 'var(--ink)',
    border: '1px solid var(--line)',
    borderRadius: '8px',
    overflow: 'hidden',
    boxShadow: 'var(--shadow)',
  },
  '.cm-tooltip-autocomplete ul li': { padding: '3px 8px !important' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': {
    background: 'var(--accent) !important',
    color: 'var(--on-accent) !important',
  },
  '.cm-diagnostic': { padding: '6px 10px', borderLeft: 'none' },
});

/**
 * The CodeMirror SQL editor. It lives in a shadow root, where CodeMirror uses constructed style
 * sheets, which the Content-Security-Policy allows, and where the page's styles do not apply.
 */
export class Editor {
  readonly #view: EditorView;
  readonly #schema = new Compartment();

  constructor(
    host: HTMLElement,
    options: {
      readonly text: string;
      readonly label: string;
      readonly onRun: () => void;
      readonly onChange: (text: string) => void;
    },
  ) {
    const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
    root.replaceChildren();
    const extensions: Extension[] = [
      keymap.of([{ key: 'Mod-Enter', run: () => (options.onRun(), true), preventDefault: true }]),
      minimalSetup,
      closeBrackets(),
      autocompletion({ icons: false }),
      keymap.of(completionKeymap),
      this.#schema.of(sql({ dialect })),
      dialect.language.data.of({ autocomplete: completeFromList(functionList) }),
      syntaxHighlighting(colours),
      theme,
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': options.label }),
      EditorView.updateListener.of((update) => {
        if (update.docChanged) options.onChange(update.state.doc.toString());
      }),
    ];
    const parent = document.createElement('div');
    parent.style.height = '100%';
    root.append(parent);
    this.#view = new EditorView({
      state: EditorState.create({ doc: options.text, extensions }),
      parent,
      root,
    });
  }

  /** The selected statements, or else the one at the cursor. */
  get toRun(): EditorStatement[] {
    closeCompletion(this.#view);
    const { state } = this.#view;
    const { from, to, head } = state.selection.main;
    const text = state.doc.toString();
    const spans =
      from === to
        ? [statementAt(text, head)].filter((span) => span !== undefined)
        : statementsOf(text.slice(from, to)).map((span) => ({
            from: from + span.from,
            to: from + span.to,
          }));
    return spans.map((span) => ({ span, text: text.slice(span.from, span.to) }));
  }

  /** Sets the names offered by completion. */
  setSchema(schema: SQLNamespace): void {
    this.#view.dispatch({ effects: this.#schema.reconfigure(sql({ dialect, schema })) });
  }

  /** Replaces the whole text. */
  setText(text: string): void {
    this.#view.dispatch({ changes: { from: 0, to: this.#view.state.doc.length, insert: text } });
  }

  /** Inserts text at the cursor. */
  insert(text: string): void {
    this.#view.dispatch(this.#view.state.replaceSelection(text));
    this.focus();
  }

  /** Underlines an error, or clears the underline if undefined. */
  setError(error: (Span & { readonly message: string }) | undefined): void {
    // The text may have been shortened while the statement ran.
    const found =
      error === undefined || error.to > this.#view.state.doc.length
        ? []
        : [{ ...error, severity: 'error' as const }];
    this.#view.dispatch(setDiagnostics(this.#view.state, found));
  }

  focus(): void {
    this.#view.focus();
  }

  destroy(): void {
    this.#view.destroy();
  }
}
