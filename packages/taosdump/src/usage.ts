/** What `taosdump --help` prints. */

/** See the head of this file. */
export const usage = `usage: taosdump [options] -o <folder> -A                      dump all databases
       taosdump [options] -o <folder> -D <database>[,...]     dump the listed databases
       taosdump [options] -o <folder> <database> [table ...]  dump tables; a supertable includes its child tables
       taosdump [options] -i <folder>                         restore a dump
       taosdump [options] -i <folder> --verify                compare the databases with a dump
       taosdump -i <folder> --check                           check the files of a dump

Operation
  -o, --outpath=<folder>     write a dump to this folder
  -i, --inpath=<folder>      read a dump from this folder
  -A, --all-databases        dump all databases
  -D, --databases            dump the databases given as a comma-separated argument
      --verify               with -i: compare the databases with the dump instead of restoring
      --check                with -i: check the files without connecting to a server

Connection
  -h, --host=<host>          any dnode (default 127.0.0.1); the others are discovered with show dnodes
  -P, --port=<port>          server port (default 6030)
  -u, --user=<user>          user name (default root)
  -p, --password=<password>  password (default taosdata)
  -c, --config-dir=<folder>  folder of taos.cfg, for TLS settings

Contents
  -s, --schemaonly           schemas only, no rows
  -N, --without-property     omit database options
  -S, --start-time=<time>    earliest timestamp: ticks since 1970 or an SQL time
  -E, --end-time=<time>      latest timestamp
  -a, --allow-sys            with -A: include the log database
      --csv                  write CSV instead of Parquet; such a dump cannot be restored
  -t, --table-batch=<n>      child tables per file (default: 16 files per supertable, up to 1000 tables each)

Other
  -T, --thread-num=<n>       files processed concurrently (default 5)
  -B, --data-batch=<n>       maximum rows per insert (default 32766)
  -L, --max-sql-len=<bytes>  maximum length of an insert (default 1048576)
  -r, --resultFile=<file>    append a summary to this file (default ./dump_result.txt)
      --state=<file>         with -i: file that records restore progress (default: in the dump folder)
  -e UTF-8, -q <n>, -g       accepted and ignored
  -V, --version              print the version and exit
  -?, --help                 print this help and exit

To resume an interrupted dump or restore, repeat the command.
`;
