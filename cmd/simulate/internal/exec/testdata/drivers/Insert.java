import java.sql.DriverManager;

public class Insert {
    public static void main(String[] args) throws Exception {
        var env = System.getenv();
        var url = "jdbc:postgresql://" + env.get("PGHOST") + ":" + env.get("PGPORT") + "/" + env.get("PGDATABASE");
        try (var c = DriverManager.getConnection(url, env.get("PGUSER"), env.get("PGPASSWORD"))) {
            var insert = c.prepareStatement("INSERT INTO drivers VALUES (?)");
            for (int i = 0; i < 8; i++) {
                insert.setString(1, "jdbc");
                insert.addBatch();
            }
            insert.executeBatch();
        }
    }
}
