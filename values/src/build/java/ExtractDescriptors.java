import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * Writes the descriptors of the generated classes in a jar as a {@code FileDescriptorSet}. The
 * build runs it with the jar, which must be on the class path, and the output file as its
 * arguments.
 */
final class ExtractDescriptors {
  public static void main(String[] args) throws Exception {
    List<String> outerClasses;
    try (JarFile jar = new JarFile(args[0])) {
      outerClasses =
          jar.stream()
              .map(JarEntry::getName)
              .filter(name -> name.endsWith(".class") && !name.contains("$"))
              .map(name -> name.replace(".class", "").replace('/', '.'))
              .sorted()
              .toList();
    }
    FileDescriptorSet.Builder files = FileDescriptorSet.newBuilder();
    for (String name : outerClasses) {
      Object file = Class.forName(name).getMethod("getDescriptor").invoke(null);
      files.addFile(((FileDescriptor) file).toProto());
    }
    Path output = Path.of(args[1]);
    byte[] content = files.build().toByteArray();
    // A new modification time would make Maven compile the modules that depend on this one again.
    if (!Files.exists(output) || !Arrays.equals(content, Files.readAllBytes(output))) {
      Files.write(output, content);
    }
  }
}
