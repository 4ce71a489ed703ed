"""Checks a Python client against the rows of docs/connect/psql.md: drivers.py <client> <url>."""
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


globals()[f"check_{client}"](__import__(client))
print("passed")
