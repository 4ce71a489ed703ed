import { MANUAL_URL } from '@tdnode/manual';

/** What `help` prints. `origin` is the REST port of a dnode, such as `http://hadoop1:6041`. */
export const commandHelp = (
  origin: string,
): string => `Statements end with ; and may span several lines.

  <select or show> \\G            print one value per line
  <select> >> file.csv           write the full result as CSV, or to file.parquet
  subscribe <select>             print new rows as they are written, until Ctrl-C
  insert into <table> file 'x'   import CSV, JSON lines, Parquet or xlsx
    with (tags='a,b', …)         its options, such as tags, create, types, encoding, separator, date_order
  source <file>                  run the statements in a file
  set max_binary_display_width <n | default>
                                 cut your tables' strings at n (default: 30, or more if the terminal has room)
  set dialect <n | default>      SQL dialect (default: the user's, or else the server's)
  set dialect                    show the dialect in use
  help <subject>                 search the manual, as in: help pivot
  clear, help, quit (q, exit)

Keys: Tab completes keywords, databases, tables and columns. Up and Down browse the history entries that start
with the typed text; Ctrl-R searches it. Ctrl-C cancels the statement or clears the line; Ctrl-D on an empty line exits.

The manual is at ${origin}${MANUAL_URL}/

`;
