package org.remora.migrate;

import java.util.List;
import java.util.Optional;

/**
 * What a group file of a release up to 0.5 says about the founding of its Byzantine log. Signatures
 * cover these choices, so a group keeps them. Clients and empty machines need them too, so they
 * cannot come from a store. The format of the file {@code members} shows which release has founded
 * the group, and so what a missing key means.
 *
 * @param featuresKey the value of {@code features}
 * @param limitKey the value of {@code limit-servers}
 */
public record Founding(Optional<String> featuresKey, Optional<String> limitKey) {
  /** That of today's group files. */
  public static final Founding UNSTATED = new Founding(Optional.empty(), Optional.empty());

  /** The features that are on before the first entry. */
  public List<String> features(int membersFormat, List<String> today) {
    return featuresKey
        .map(names -> names.isBlank() ? List.<String>of() : List.of(names.strip().split("[\\s,]+")))
        .orElse(membersFormat == 1 ? List.of() : today);
  }

  /** Whether a coordination server gets only a share of the state's limit. */
  public boolean limitsServers(int membersFormat) {
    return limitKey.map(value -> !value.equals("false")).orElse(membersFormat > 1);
  }
}
