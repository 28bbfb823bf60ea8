package org.remora.group.database;

import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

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
    private Sql() {}

    static boolean isBadData(Throwable thrown) {
      String state = String.valueOf(((SQLException) thrown).getSQLState());
      return thrown instanceof SQLDataException
          || thrown instanceof SQLIntegrityConstraintViolationException
          || state.startsWith("02") // The command has read a row that its statement did not find.
          || state.startsWith("22")
          || state.startsWith("23");
    }
  }
}
