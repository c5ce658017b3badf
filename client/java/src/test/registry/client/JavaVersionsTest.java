package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.Test;

/** One jar serves Java 8, and gives Java 17 the types that were released for it. */
public final class JavaVersionsTest {
  private static final URL JAR = Yuan.class.getProtectionDomain().getCodeSource().getLocation();
  private static final int JAVA_8 = 52;
  private static final List<Class<?>> RECORDS =
      List.of(Outcome.class, FeedPosition.class, TradingDay.class);

  @Test
  public void java17GetsTheRecordsAndTheSealedException() {
    RECORDS.forEach(type -> assertTrue(type.getName(), type.isRecord()));
    assertTrue(RegistryException.class.isSealed());
  }

  @Test
  public void everyClassExceptTheVerifierLoadsInJava8() throws IOException {
    try (JarFile jar = new JarFile(JAR.getPath())) {
      for (JarEntry entry : jar.stream().toList()) {
        if (entry.getName().matches("registry/(?!client/proof/).*\\.class")) {
          assertEquals(entry.getName(), JAVA_8, jar.getInputStream(entry).readNBytes(8)[7]);
        }
      }
    }
  }

  @Test
  public void bothFormsOfAClassHaveTheSameMembers() throws Exception {
    try (JarFile jar = new JarFile(JAR.getPath());
        URLClassLoader java8 = new BaseClassLoader(jar)) {
      for (Class<?> type : RECORDS) {
        assertEquals(members(type), members(java8.loadClass(type.getName())));
      }
    }
  }

  private static Set<String> members(Class<?> type) {
    Stream<String> methods =
        Stream.<Executable>concat(
                Arrays.stream(type.getConstructors()), Arrays.stream(type.getMethods()))
            .map(it -> it.getName() + Arrays.toString(it.getParameterTypes()));
    return Stream.concat(methods, Arrays.stream(type.getFields()).map(Field::getName))
        .collect(Collectors.toSet());
  }

  /** Loads a class from the part of the jar that Java 8 reads. */
  private static final class BaseClassLoader extends URLClassLoader {
    private final JarFile jar;

    BaseClassLoader(JarFile jar) {
      super(new URL[0]);
      this.jar = jar;
    }

    @Override
    public Class<?> loadClass(String name) throws ClassNotFoundException {
      if (RECORDS.stream().noneMatch(it -> it.getName().equals(name))) {
        return super.loadClass(name);
      }
      try {
        byte[] code =
            jar.getInputStream(jar.getEntry(name.replace('.', '/') + ".class")).readAllBytes();
        return defineClass(name, code, 0, code.length);
      } catch (IOException error) {
        throw new ClassNotFoundException(name, error);
      }
    }
  }
}
