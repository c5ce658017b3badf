package registry.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Makes unmodifiable copies, for which Java 8 has no methods. */
final class Immutable {
  private Immutable() {}

  static <T> List<T> list(Collection<T> items) {
    return Collections.unmodifiableList(new ArrayList<>(items));
  }

  static <K, V> Map<K, V> map(Map<K, V> entries) {
    return Collections.unmodifiableMap(new HashMap<>(entries));
  }

  static Set<String> set(String... items) {
    return Collections.unmodifiableSet(new HashSet<>(Arrays.asList(items)));
  }
}
