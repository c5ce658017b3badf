import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Copies Debian's jars in a class path so that they run on Java 8, and prints the new class path.
 * The registry's own jar stays as it is.
 *
 * <pre>java ForJava8.java CLASSPATH FOLDER</pre>
 *
 * Debian compiles its jars against a newer JDK, in which methods such as {@code ByteBuffer.flip}
 * return a subclass of {@code Buffer}. The copies call the methods of {@code Buffer} instead, as
 * the libraries' own releases do.
 */
final class ForJava8 {
  private static final Set<String> METHODS =
      Set.of("clear", "flip", "limit", "mark", "position", "reset", "rewind");
  private static final String BUFFER = "java/nio/Buffer";

  public static void main(String[] args) throws IOException {
    List<String> classPath = new ArrayList<>();
    Path folder = Files.createDirectories(Path.of(args[1]));
    for (String entry : args[0].split(File.pathSeparator)) {
      Path copy = folder.resolve(classPath.size() + ".jar");
      boolean isDebians = Path.of(entry).toRealPath().startsWith("/usr/share");
      if (isDebians) {
        copy(entry, copy);
      }
      classPath.add(isDebians ? copy.toString() : entry);
    }
    System.out.println(String.join(File.pathSeparator, classPath));
  }

  private static void copy(String from, Path to) throws IOException {
    try (ZipFile jar = new ZipFile(from);
        ZipOutputStream copy = new ZipOutputStream(Files.newOutputStream(to))) {
      copy.setLevel(0);
      for (ZipEntry entry : jar.stream().toList()) {
        byte[] content = jar.getInputStream(entry).readAllBytes();
        copy.putNextEntry(new ZipEntry(entry.getName()));
        copy.write(entry.getName().endsWith(".class") ? adapted(content) : content);
      }
    }
  }

  private static byte[] adapted(byte[] code) {
    ClassWriter writer = new ClassWriter(0);
    ClassVisitor adapter =
        new ClassVisitor(Opcodes.ASM9, writer) {
          @Override
          public MethodVisitor visitMethod(
              int access, String name, String type, String signature, String[] exceptions) {
            return new BufferCalls(super.visitMethod(access, name, type, signature, exceptions));
          }
        };
    new ClassReader(code).accept(adapter, 0);
    return writer.toByteArray();
  }

  private static final class BufferCalls extends MethodVisitor {
    BufferCalls(MethodVisitor next) {
      super(Opcodes.ASM9, next);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String type, boolean isInterface) {
      String result = ")L" + owner + ";";
      if (owner.matches("java/nio/\\w+Buffer") && METHODS.contains(name) && type.endsWith(result)) {
        super.visitMethodInsn(opcode, BUFFER, name, type.replace(owner, BUFFER), false);
        super.visitTypeInsn(Opcodes.CHECKCAST, owner);
      } else {
        super.visitMethodInsn(opcode, owner, name, type, isInterface);
      }
    }
  }
}
