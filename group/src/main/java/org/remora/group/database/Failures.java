package org.remora.group.database;

import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.regex.Pattern;

/** The default rule that tells a failure of a database from a refusal of a command. */
public final class Failures {
  private Failures() {}

  /** As {@link org.remora.group.Database#isFailure}. */
  public static boolean isFailure(Throwable thrown) {
    boolean isChecked = false;
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable each = thrown; each != null && seen.add(each); each = each.getCause()) {
      if (isSql(each) && Sql.isBadData(each)) {
        return false;
      }
      isChecked |= !(each instanceof RuntimeException || each instanceof Error);
    }
    return isChecked;
  }

  /** Compares names, because the module java.sql may be absent. */
  private static boolean isSql(Throwable thrown) {
    for (Class<?> type = thrown.getClass(); type != null; type = type.getSuperclass()) {
      if (type.getName().equals("java.sql.SQLException")) {
        return true;
      }
    }
    return false;
  }

  /** Loaded only if java.sql is present. */
  private static final class Sql {
    /**
     * The SQLStates that follow from a statement and the data: no row or too many (02, 20, 21, 24),
     * wrong parameters (07), bad data (22), a constraint (23, 44), an earlier error in the
     * transaction (25P02), the error of a trigger or a function (09, 27, 2F, 38, 39, 45, P0), a
     * wrong statement (0A, 42), and a value beyond a fixed limit (54).
     */
    private static final Pattern OF_THE_COMMAND =
        Pattern.compile("(0[279A]|2[0-47F]|3[89]|4[245]|54|P0).*|25P02");

    /** A missing table or privilege is mostly a fault of one member's set-up. */
    private static final Set<String> OF_THE_MEMBER = Set.of("42501", "42P01", "42S02");

    /** SQLite has no SQLStates. These are its codes: too big, constraint, mismatch and range. */
    private static final Set<Integer> OF_SQLITE = Set.of(18, 19, 20, 25);

    /** MySQL gives HY000 for a missing value, an unstorable character and a violated check. */
    private static final Set<Integer> OF_MYSQL = Set.of(1364, 1366, 3819);

    private Sql() {}

    static boolean isBadData(Throwable thrown) {
      SQLException error = (SQLException) thrown;
      String state = String.valueOf(error.getSQLState());
      return error instanceof SQLDataException
          || error instanceof SQLIntegrityConstraintViolationException
          || (OF_THE_COMMAND.matcher(state).matches() && !OF_THE_MEMBER.contains(state))
          || (state.equals("HY000") && OF_MYSQL.contains(error.getErrorCode()))
          || (error.getClass().getName().startsWith("org.sqlite.")
              && OF_SQLITE.contains(error.getErrorCode()));
    }
  }
}
