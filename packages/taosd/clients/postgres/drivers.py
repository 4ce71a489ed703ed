"""Checks a Python client against the rows of docs/connect/postgres/psql.md: drivers.py <client> <url>."""
import asyncio
import io
import sys
from datetime import datetime, timedelta, timezone
from unittest import TestCase

client, url = sys.argv[1:]
equal, raises = TestCase().assertEqual, TestCase().assertRaises
START = datetime(2025, 1, 1, tzinfo=timezone.utc)
ROWS = [
    (START, -(2**62) - 1, 0.1, True, "it's \\ 温度", b"\0\xff'"),
    (START + timedelta(milliseconds=1), None, None, None, None, None),
]


def check_api(driver):
    """What both versions of psycopg have."""
    connection = driver.connect(url)
    cursor = connection.cursor()
    table = f"scratch.{client}"
    cursor.execute(f"create table {table} (ts timestamp, n bigint, x double, b bool, s nchar(20), y varbinary(8))")
    cursor.executemany(f"insert into {table} values (%s, %s, %s, %s, %s, %s)", ROWS)
    connection.commit()
    cursor.execute(f"select * from {table} where ts >= %s", [START])
    equal([(*row[:-1], row[-1] and bytes(row[-1])) for row in cursor], ROWS)
    raises(driver.errors.UndefinedTable, cursor.execute, "select * from missing")
    connection.rollback()
    cursor.execute("select count(*) from meters where ts < %s + %s", [START, timedelta(hours=1)])
    equal(cursor.fetchone(), (2,))
    cursor.execute("select count(*) from meters where voltage = any(%s)", [[219, 221, 5]])
    equal(cursor.fetchone(), (2,))
    return cursor


def check_psycopg2(driver):
    text = io.StringIO()
    check_api(driver).copy_expert("copy (select voltage from d1) to stdout", text)
    equal(text.getvalue(), "219\n220\n221\n")


def check_psycopg(driver):
    cursor = check_api(driver)
    later = (START + timedelta(days=1), *ROWS[0][1:])
    with cursor.copy("copy scratch.psycopg from stdin") as copy:
        copy.write_row(later)
    for row in [*ROWS, later]:
        cursor.execute("select * from scratch.psycopg where ts = %b", row[:1], prepare=True, binary=True)
        equal(cursor.fetchall(), [row])


def check_sqlalchemy(sqlalchemy):
    engine = sqlalchemy.create_engine(url)
    inspector = sqlalchemy.inspect(engine)
    equal({"plant", "scratch"} - set(inspector.get_schema_names()), set())
    equal({"meters", "d1", "high"} & set(inspector.get_table_names()), {"meters"})
    equal(inspector.get_view_names(), ["high"])
    equal("voltage > 219" in inspector.get_view_definition("high"), True)
    equal([inspector.has_table(name) for name in ["meters", "d1", "missing"]], [True, True, False])
    equal(
        [(column["name"], column["type"].python_type) for column in inspector.get_columns("meters", "plant")],
        [("ts", datetime), ("current", float), ("voltage", int), ("location", str)],
    )
    equal(inspector.get_foreign_keys("meters") + inspector.get_indexes("meters"), [])
    meters = sqlalchemy.Table("meters", sqlalchemy.MetaData(), autoload_with=engine)
    with engine.connect() as connection:
        equal(connection.execute(meters.select().order_by(meters.c.ts).limit(1)).all(), [(START, 10, 219, "hall")])


def check_asyncpg(asyncpg):
    async def check():
        async with asyncpg.create_pool(url, min_size=1, max_size=1) as pool:
            await pool.execute("create table scratch.pooled (ts timestamptz, n bigint, x float, b bool, s text, y bytea)")
            await pool.executemany("insert into scratch.pooled values ($1, $2, $3, $4, $5, $6)", ROWS)
            rows = await pool.fetch("select * from scratch.pooled where ts >= $1 order by ts limit $2", START, 5)
            equal([tuple(row) for row in rows], ROWS)
            matching = "select ts from scratch.pooled where n = $1 and x = $2 and b = $3 and s = $4 and y = $5"
            equal(await pool.fetchval(matching, *ROWS[0][1:]), START)
            equal(await pool.fetchval("select count(*) from meters where location = any($1)", ["hall", "yard"]), 3)
            listed = "select count(*) from meters where voltage = any($1::int[]) and ts <> all($2)"
            equal(await pool.fetchval(listed, [219, 221, 5], [START]), 1)
            hours = await pool.fetch("select avg(current) from meters interval($1)", timedelta(hours=1))
            equal([row[0] for row in hours], [10.5, 12])
            async with pool.acquire() as connection, connection.transaction():
                await connection.execute("set lock_timeout = 5")
                cursor = connection.cursor("select voltage from d1 where voltage > $1", 219, prefetch=1)
                equal([row[0] async for row in cursor], [220, 221])
                pid = connection.get_server_pid()
            # The pool has reset its connection, and not replaced it.
            equal(tuple(await pool.fetchrow("select pg_backend_pid(), current_setting('lock_timeout')")), (pid, "0"))

    asyncio.run(check())


def check_pandas(pandas):
    engine = __import__("sqlalchemy").create_engine(url)
    times = pandas.DatetimeIndex([START, START + timedelta(hours=1)], name="ts")
    frame = pandas.DataFrame({"n": [1, 2], "x": [1234567.891, None], "b": [True, False], "s": ["温度", None]}, times)
    for mode in ["fail", "replace"]:
        equal(frame.to_sql("frame", engine, schema="scratch", if_exists=mode), 2)
        pandas.testing.assert_frame_equal(pandas.read_sql_table("frame", engine, "scratch", "ts"), frame)
    devices = pandas.DataFrame({"ts": START, "device": ["a", "b", "c"], "x": [1.5, 2.5, None]})
    with TestCase().assertRaisesRegex(__import__("sqlalchemy").exc.IntegrityError, "as tags"):
        devices.to_sql("flat", engine, schema="scratch", index=False)
    engine.execute("create table scratch.tagged (ts timestamptz, x float) tags (device text)")
    devices.to_sql("tagged", engine, schema="scratch", index=False, if_exists="append")
    stored = pandas.read_sql_query("select ts, device, x from scratch.tagged order by device", engine)
    pandas.testing.assert_frame_equal(stored, devices)


globals()[f"check_{client}"](__import__(client))
print("passed")
