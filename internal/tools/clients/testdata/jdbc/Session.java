import java.math.BigDecimal;
import java.sql.*;

/** Does what applications do by JDBC: metadata, batches, prepared statements that the server keeps, fetch sizes, generated keys, savepoints. */
public class Session {
  static void check(boolean ok, String what) {
    if (!ok) throw new AssertionError(what);
  }

  /** Session URL schema | Session URL run PLACE */
  public static void main(String[] args) throws Exception {
    if (args[1].equals("schema")) {
      try (Connection c = DriverManager.getConnection(args[0], "root", ""); Statement s = c.createStatement()) {
        s.execute("CREATE TABLE jdbc_orders (id SERIAL PRIMARY KEY, customer VARCHAR(40) NOT NULL, total NUMERIC(12,2), at TIMESTAMPTZ DEFAULT now(), paid BOOLEAN, data BYTEA)");
        s.execute("CREATE TABLE jdbc_lines (id BIGINT, n INT, note TEXT, PRIMARY KEY (id, n), FOREIGN KEY (id) REFERENCES jdbc_orders)");
      }
      return;
    }
    int again = 0;
    for (int i = 0; i < 15; ) {
      try {
        session(args[0]);
        i++;
      } catch (SQLException e) {
        if (!"40001".equals(e.getSQLState())) throw e;
        again++;
      }
    }
    System.out.println("15 sessions, " + again + " run again");
  }

  static void session(String url) throws Exception {
    try (Connection c = DriverManager.getConnection(url, "root", "")) {
      DatabaseMetaData m = c.getMetaData();
      c.setAutoCommit(false);
      long id;
      try (PreparedStatement p = c.prepareStatement("INSERT INTO jdbc_orders (customer, total, paid, data) VALUES (?, ?, ?, ?)", Statement.RETURN_GENERATED_KEYS)) {
        p.setString(1, "Ann");
        p.setBigDecimal(2, new BigDecimal("12.50"));
        p.setBoolean(3, true);
        p.setBytes(4, new byte[] {0, 1, (byte) 255});
        check(p.executeUpdate() == 1, "one row inserted");
        try (ResultSet keys = p.getGeneratedKeys()) {
          check(keys.next(), "a generated key");
          id = keys.getLong(1);
        }
      }
      try (PreparedStatement p = c.prepareStatement("INSERT INTO jdbc_lines VALUES (?, ?, ?)")) {
        for (int i = 0; i < 500; i++) {
          p.setLong(1, id);
          p.setInt(2, i);
          p.setString(3, i % 7 == 0 ? null : "line " + i);
          p.addBatch();
        }
        int sum = 0;
        for (int n : p.executeBatch()) sum += n;
        check(sum == 500, "500 rows by a batch, not " + sum);
      }
      Savepoint sp = c.setSavepoint("s");
      try (Statement s = c.createStatement()) {
        s.executeUpdate("INSERT INTO jdbc_lines VALUES (" + id + ", 1, 'twice')");
        check(false, "a duplicate key");
      } catch (SQLException e) {
        check("23505".equals(e.getSQLState()), "23505, not " + e.getSQLState() + " " + e.getMessage());
        c.rollback(sp);
      }
      c.commit();
      int rows = 0;
      try (PreparedStatement p = c.prepareStatement("SELECT n, note FROM jdbc_lines WHERE id = ? ORDER BY n")) {
        p.setFetchSize(50);
        for (int run = 0; run < 8; run++) { // from the fifth on the server keeps the statement, and values are binary
          p.setLong(1, id);
          try (ResultSet r = p.executeQuery()) {
            for (rows = 0; r.next(); rows++) {
              check(r.getInt(1) == rows, "rows in order");
              check((r.getString(2) == null) == (rows % 7 == 0), "NULLs");
            }
          }
          check(rows == 500, "500 rows by cursor, not " + rows);
        }
      }
      c.commit();
      c.setAutoCommit(true);
      for (int run = 0; run < 7; run++) {
        try (PreparedStatement p = c.prepareStatement("SELECT customer, total, at, paid, data FROM jdbc_orders WHERE id = ?")) {
          p.setLong(1, id);
          try (ResultSet r = p.executeQuery()) {
            check(r.next() && r.getString(1).equals("Ann") && r.getBigDecimal(2).equals(new BigDecimal("12.50")) && r.getTimestamp(3) != null
                && r.getBoolean(4) && r.getBytes(5).length == 3, "values of each type");
          }
        }
      }
      String seen = "";
      try (ResultSet r = m.getTables(null, "public", "jdbc_%", new String[] {"TABLE"})) {
        while (r.next()) seen += r.getString("TABLE_NAME") + " ";
      }
      check(seen.equals("jdbc_lines jdbc_orders "), "tables: " + seen);
      seen = "";
      try (ResultSet r = m.getColumns(null, "public", "jdbc_orders", null)) {
        while (r.next()) seen += r.getString("COLUMN_NAME") + ":" + r.getString("TYPE_NAME") + " ";
      }
      check(seen.startsWith("id:") && seen.contains("total:numeric"), "columns: " + seen);
      seen = "";
      try (ResultSet r = m.getPrimaryKeys(null, "public", "jdbc_lines")) {
        while (r.next()) seen += r.getString("COLUMN_NAME") + " ";
      }
      check(seen.equals("id n "), "primary key: " + seen);
      seen = "";
      try (ResultSet r = m.getImportedKeys(null, "public", "jdbc_lines")) {
        while (r.next()) seen += r.getString("FKCOLUMN_NAME") + "->" + r.getString("PKTABLE_NAME") + "." + r.getString("PKCOLUMN_NAME") + " ";
      }
      check(seen.equals("id->jdbc_orders.id "), "foreign key: " + seen);
      seen = "";
      try (ResultSet r = m.getIndexInfo(null, "public", "jdbc_lines", true, false)) {
        while (r.next()) seen += r.getString("COLUMN_NAME") + " ";
      }
      check(seen.equals("id n "), "unique index: " + seen);
    }
  }
}
