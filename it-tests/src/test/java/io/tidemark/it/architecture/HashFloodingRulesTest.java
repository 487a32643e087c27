package io.tidemark.it.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaParameterizedType;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.conditions.ArchConditions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Guards against hash flooding: clients choose keys, and can choose ones whose hash codes collide.
 * {@link HashMap} then falls back to a tree only for {@link Comparable} keys such as String and
 * Long, which {@link ByteString}, records and protobuf messages are not. The tables of {@link
 * Map#copyOf} and {@link Set#copyOf} probe linearly for every key type.
 */
@AnalyzeClasses(packages = "io.tidemark", importOptions = MainClassesImportOption.class)
@ArchTag("slow")
final class HashFloodingRulesTest {
  private static final String[] STORAGE_PACKAGES = {
    "io.tidemark.mvcc..", "io.tidemark.statemachine..", "io.tidemark.watch.."
  };

  @ArchTest
  static final ArchRule MAPS_KEYED_BY_BYTES_ARE_SORTED =
      noFields()
          .that()
          .areDeclaredInClassesThat()
          .resideOutsideOfPackages(
              "io.tidemark.ctl..", "io.tidemark.tools..", "io.tidemark.checker..")
          .should(
              ArchConditions.be(
                  describe(
                      "unsorted and keyed by bytes",
                      HashFloodingRulesTest::isUnsortedAndKeyedByBytes)))
          .because("colliding keys make each lookup linear; use a TreeMap with KeyComparator");

  /** Bytecode does not record a local variable's key type. The exempt classes hash by identity. */
  @ArchTest
  static final ArchRule HASH_TABLES_ARE_FIELDS =
      noClasses()
          .that()
          .resideInAnyPackage(STORAGE_PACKAGES)
          .and()
          .doNotHaveSimpleName("CatchUpTask")
          .and()
          .doNotHaveSimpleName("UnsyncedWatcherGroup")
          .should()
          .callCodeUnitWhere(
              describe(
                  "a method creates a hash table",
                  call ->
                      call.getOrigin() instanceof JavaMethod
                          && call.getName().equals("<init>")
                          && isHashTable(call.getTargetOwner())))
          .because("MAPS_KEYED_BY_BYTES_ARE_SORTED can check only the key types of fields");

  @ArchTest
  static final ArchRule NO_LINEAR_PROBING =
      noClasses()
          .that()
          .resideInAnyPackage(STORAGE_PACKAGES)
          .or()
          .haveSimpleName("ServerHttpRequest")
          .should()
          .callMethodWhere(
              describe(
                  "an immutable hash table is built from a collection",
                  call ->
                      call.getName().matches("toUnmodifiable(Set|Map)")
                          || (call.getName().matches("copyOf|ofEntries")
                              && isMapOrSet(call.getTargetOwner()))))
          .because("colliding keys make building it quadratic");

  private static boolean isUnsortedAndKeyedByBytes(JavaField field) {
    JavaClass table = field.getRawType();
    return isMapOrSet(table)
        && !table.isAssignableTo(SortedMap.class)
        && !table.isAssignableTo(SortedSet.class)
        && !table.isAssignableTo(IdentityHashMap.class)
        && field.getType() instanceof JavaParameterizedType type
        && canFlood(type.getActualTypeArguments().getFirst().toErasure());
  }

  private static boolean canFlood(JavaClass key) {
    return hashesBytes(key) && !key.isAssignableTo(Comparable.class);
  }

  private static boolean hashesBytes(JavaClass key) {
    return key.isAssignableTo(ByteString.class)
        || key.isAssignableTo(MessageLite.class)
        || (key.isRecord()
            && key.getFields().stream()
                .map(JavaField::getRawType)
                .anyMatch(component -> !component.equals(key) && hashesBytes(component)));
  }

  private static boolean isMapOrSet(JavaClass type) {
    return type.isAssignableTo(Map.class) || type.isAssignableTo(Set.class);
  }

  private static boolean isHashTable(JavaClass type) {
    return type.isAssignableTo(HashMap.class)
        || type.isAssignableTo(HashSet.class)
        || type.isAssignableTo(ConcurrentHashMap.class);
  }
}
