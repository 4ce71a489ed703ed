/** Words for Tab completion: SQL keywords, function names and shell commands. */

/** Words that can start a statement. */
export const firstWords: readonly string[] =
  'alter check clear create delete describe drop exit explain grant help import insert kill pause quit repair reset resume revoke select set show source subscribe use'.split(
    ' ',
  );

/** Words that can occur later in a statement. */
export const keywords: readonly string[] = (
  'account accounts add alert alerts all and apercentile as asc avg balance between binary bigint blocks bool bottom by cache cachelast ' +
  'ceil change client column comp connection connections consumer consumers contains count create current databases database days desc diff discard distinct dnode dnodes ' +
  'double earliest exists fill first float floor from fsync grants group having if in inflow inflows int interp interval into is json keep last last_row ' +
  'leastsquares like limit linear max max_binary_display_width maxrows min minrows mnodes modify modules nchar next none not now ' +
  'null offset on or order pass percentile pipe pipes precision prev privilege privileges queries query quorum read rejected replay replica round rows scores server_status() ' +
  'server_version() session set slimit sliding smallint soffset source sources spread stable stables state_window stddev stream streams subscriptions sum ' +
  'table tables tag tags tbname timestamp tinyint to token tokens top topic topics twa union unsigned update user users using value values varbinary variables ' +
  'vgroups vnodes wal walLevel where write'
).split(' ');

/** Words that can follow `show`. */
export const showWords: readonly string[] =
  'accounts alert alerts connections consumers create databases dnodes grants inflows modules mnodes pipes queries scores sources stables streams subscriptions tables tokens topics user users variables vgroups vnodes'.split(
    ' ',
  );
