// Uses pgx in its default mode, and prints what it reads: go run pgx.go <url>.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pgx/v4"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, os.Args[1])
	check(err)
	defer conn.Close(ctx)

	exec := func(sql string, args ...interface{}) {
		tag, err := conn.Exec(ctx, sql, args...)
		check(err)
		fmt.Println(tag)
	}
	query := func(sql string, args ...interface{}) {
		rows, err := conn.Query(ctx, sql, args...)
		check(err)
		for rows.Next() {
			values, err := rows.Values()
			check(err)
			fmt.Println(values)
		}
		check(rows.Err())
	}

	time.Local = time.UTC
	start := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	exec("create table pgx (ts timestamptz, n int, x float, b bool, s text, y bytea)")
	insert := "insert into pgx values ($1, $2, $3, $4, $5, $6) on conflict do nothing"
	exec(insert, start, -1, 0.1, true, "it's", []byte("\\x41\x00"))
	batch := &pgx.Batch{}
	for i := 0; i < 3; i++ {
		batch.Queue(insert, start.Add(time.Duration(i)*time.Hour), i, nil, nil, nil, nil)
	}
	check(conn.SendBatch(ctx, batch).Close())
	copied := pgx.CopyFromRows([][]interface{}{{start.Add(3 * time.Hour), 3}})
	_, err = conn.CopyFrom(ctx, pgx.Identifier{"pgx"}, []string{"ts", "n"}, copied)
	check(err)

	query("select * from pgx where ts = $1 and x < $2 and b = $3 and s like $4", start, 0.5, true, "it%")
	query("select n * $1 from pgx where n = any($2) order by ts limit $3", 10, []int32{1, 2, 3}, 2)
	query("select count(*) from pgx where ts > $1::timestamptz + $2", start, 90*time.Minute)
	exec("update pgx set x = $1 where n >= $2", 2.5, 2)
	exec("delete from pgx where ts < $1", start.Add(time.Minute))
	query("select count(*), sum(x) from pgx")
}
