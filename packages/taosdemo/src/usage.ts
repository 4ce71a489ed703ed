/** What `taosdemo --help` prints. */

/** See the head of this file. */
export const usage = `usage: taosdemo [options]            fill a database with simulated meter readings
       taosdemo -f <file.json> [-y]  run a job file with filetype insert or query

By default it drops the database test and writes 100 million rows: 10000 tables of 10000 rows.

Connection
  -h <host>         any dnode (default 127.0.0.1); the others are discovered with show dnodes
  -p <port>         server port (default 6030); also --port, or -P with a number
  -u <user>         user name (default root)
  -P <password>     password (default taosdata); also --password, or -p with a non-number
  -c <folder>       folder of taos.cfg, for TLS settings
  -I <interface>    taosc (serverPort, default) or rest (serverPort + 11)

Data
  -d <database>     database name (default test)
  -a <replica>      number of replicas, 1 to 3 (default 1)
  -m <prefix>       table name prefix (default d: d0, d1, ...)
  -N                create normal tables instead of a supertable
  -t <tables>       number of tables (default 10000)
  -n <rows>         rows per table (default 10000)
  -b <types>        types of columns col0, col1, ..., such as INT,FLOAT,BINARY
                    (default: the columns current, voltage, phase)
  -l <columns>      number of columns; those not listed in -b are INT
  -w <length>       length of BINARY and NCHAR columns (default 16)
  -O <percent>      percentage of out-of-order rows, 0 to 50 (default 0)
  -R <ms>           maximum lag of out-of-order rows (default 1000)
  -D <0|1>          1: drop the database first (default 1)
  --seed <n>        random seed; the same seed gives the same values (default 1)

Load
  -T <threads>      concurrent requests (default 10)
  -r <rows>         rows per request (default 30000), limited to 1 MiB of SQL
  -B <rows>         interlace: rows per table before switching to the next
                    (default 0: fill one table after another)
  -i <ms>           pause between the requests of a thread (default 0)
  --watch-vgroups   print the tables per vgroup while tables are created

Other
  -f <file.json>    run a job file
  -x                run and time aggregate queries after the inserts
  -s <file>         run the statements in a file instead
  -o <file>         also write the results to this file (default ./output.txt)
  -y                start without confirmation
  -q -qt -g -gg -pp accepted and ignored
  -V, --version     print the version and exit
  --help            print this help and exit
`;
