package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.Message;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.hyperledger.fabric.protos.common.Capabilities;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigValue;

/** A group of a configuration with its path. Members are visited in the order of their names. */
record ConfigTree(String path, ConfigGroup group) {
  private static final Pattern NAME = Pattern.compile("(?!\\.\\.?\\z)[a-zA-Z0-9.-]{1,249}");

  static ConfigTree root(ConfigGroup group) {
    return new ConfigTree("/Channel", group);
  }

  boolean has(String name) {
    return group.containsGroups(name);
  }

  /** The group with this name; an empty one if there is none. */
  ConfigTree below(String name) {
    return new ConfigTree(
        path + "/" + name, group.getGroupsOrDefault(name, ConfigGroup.getDefaultInstance()));
  }

  List<ConfigTree> groups() {
    return new TreeSet<>(group.getGroupsMap().keySet()).stream().map(this::below).toList();
  }

  /** The parsed value with this name; an empty message if there is none. */
  <M extends Message> M value(String name, M type) throws Refusal {
    try {
      return Refusal.parse(
          type, group.getValuesOrDefault(name, ConfigValue.getDefaultInstance()).getValue());
    } catch (Refusal e) {
      throw Refusal.bad(path + "/" + name + ": " + e.getMessage());
    }
  }

  Set<String> capabilities() throws Refusal {
    return new TreeSet<>(
        value("Capabilities", Capabilities.getDefaultInstance()).getCapabilitiesMap().keySet());
  }

  /** Checks that each value has one of these names, and is a message of the type for that name. */
  void checkValues(Map<String, Message> types) throws Refusal {
    for (String name : new TreeMap<>(group.getValuesMap()).keySet()) {
      Message type = types.get(name);
      if (type == null) {
        throw Refusal.bad("peers know no value " + path + "/" + name);
      }
      value(name, type);
    }
  }

  /**
   * Checks the names of all elements. A valid configuration has three levels of groups, so more are
   * refused: that bounds the recursion and the length of paths.
   */
  void checkNames() throws Refusal {
    Set<String> names = new TreeSet<>(group.getGroupsMap().keySet());
    names.addAll(group.getValuesMap().keySet());
    names.addAll(group.getPoliciesMap().keySet());
    for (String name : names) {
      if (!isName(name)) {
        throw Refusal.bad(
            "a name in %s does not consist of 1 to 249 letters, digits, dots and dashes: '%s'"
                .formatted(path, name));
      }
    }
    for (ConfigTree below : groups()) {
      require(
          below.path.chars().filter(c -> c == '/').count() <= 3,
          "the group " + below.path + " stands below an organisation, as only in a system channel");
      below.checkNames();
    }
  }

  static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }
}
