import java.sql.*;
import java.time.Instant;
import java.util.*;

/** Prints what PostgreSQL's driver reads from the server at the given URL, one line for each call. */
public class Jdbc {
  static void print(String name, ResultSet rows, String... columns) throws SQLException {
    List<String> values = new ArrayList<>();
    while (rows.next()) for (String column : columns) values.add(rows.getString(column));
    System.out.println(name + " " + values);
  }

  static void metadata(DatabaseMetaData meta) throws SQLException {
    print("catalogs", meta.getCatalogs(), "TABLE_CAT");
    print("schemas", meta.getSchemas(null, "pl%"), "TABLE_SCHEM");
    print("tables", meta.getTables(null, "plant", "m%", null), "TABLE_NAME", "TABLE_TYPE");
    print("views", meta.getTables(null, null, "%", new String[] {"VIEW"}), "TABLE_NAME");
    print("columns", meta.getColumns(null, "plant", "meters", "%"), "COLUMN_NAME", "TYPE_NAME");
    print("key", meta.getPrimaryKeys(null, "scratch", "jdbc"), "COLUMN_NAME");
    print("indexes", meta.getIndexInfo(null, "plant", "meters", false, true), "COLUMN_NAME");
    print("foreign keys", meta.getImportedKeys(null, "plant", "meters"), "FK_NAME");
    print("types", meta.getTypeInfo(), "TYPE_NAME");
  }

  static void rows(Connection connection) throws SQLException {
    connection.createStatement().execute("create table scratch.jdbc (ts timestamp, n bigint, s nchar(8))");
    Instant start = Instant.parse("2025-01-01T00:00:00Z");
    PreparedStatement insert = connection.prepareStatement("insert into scratch.jdbc values (?, ?, ?)");
    for (int i = 0; i < 10; i++) {
      insert.setTimestamp(1, Timestamp.from(start.plusMillis(i)));
      insert.setLong(2, i);
      insert.setString(3, i % 2 == 0 ? null : "it's");
      insert.addBatch();
    }
    insert.executeBatch();
    connection.setAutoCommit(false);
    PreparedStatement query = connection.prepareStatement("select * from scratch.jdbc where ts >= ?");
    query.setFetchSize(2);
    // After five runs, the driver names the statement and asks for binary results.
    for (int i = 0; i < 8; i++) {
      query.setTimestamp(1, Timestamp.from(start.plusMillis(i)));
      print("from " + i, query.executeQuery(), "n", "s");
    }
    System.out.println("type " + query.getMetaData().getColumnTypeName(2));
    connection.commit();
  }

  public static void main(String[] words) throws SQLException {
    try (Connection connection = DriverManager.getConnection(words[0], "root", "taosdata")) {
      rows(connection);
      System.out.println("session " + connection.isValid(0) + " " + connection.getSchema());
      metadata(connection.getMetaData());
    }
  }
}
