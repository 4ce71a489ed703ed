/**
 * The version of the wire on serverPort. Dnodes of different versions refuse each other with a sentence.
 *
 * 1  the first: signed calls, streams of frames, the shell's SQL
 * 2  replicas are named by their lives
 * 3  logins name their client, users their password's number; requests name the start of their receiver, streams carry tags,
 *    strangers may knock
 * 4  reports carry continuous queries
 * 5  changes of tables are numbered, and tags travel by id; reports name damaged files, and the lag and errors of
 *    continuous queries
 * 6  sessions, users and continuous queries have an SQL dialect; vgroups can be copied and split
 * 7  the change feed: its call to the mnode, its retention in vnode configurations, and the options of `create stream`
 */
export const PROTOCOL_VERSION = 7;
