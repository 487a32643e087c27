# shellcheck shell=bash
# Finds the JVM and its common flags. Sourced by the launchers, which set `home`.
die() { printf '%s: %s\n' "${0##*/}" "$*" >&2 && exit 1; }

jdk=${JAVA_HOME:-}
if [ -d "${home:?}/runtime" ]; then jdk=$home/runtime; fi # in the image and the Debian package
jdk=${TIDEMARK_JAVA_HOME:-$jdk}
java=$(command -v "${jdk:+$jdk/bin/}java") ||
  die "no java in ${jdk:-PATH}; install Java 25 or newer, and set JAVA_HOME or TIDEMARK_JAVA_HOME to it"
jdk=$(readlink -f "$java")
release=$(cat "${jdk%/bin/java}/release" 2>/dev/null) || true # absent if java is a wrapper script
if [[ $release =~ JAVA_VERSION=\"([0-9]+) ]]; then feature=${BASH_REMATCH[1]}; else feature=25; fi
((feature >= 25)) || die "$java is too old; set JAVA_HOME or TIDEMARK_JAVA_HOME to Java 25 or newer"

# Saves a tenth of a member's live heap. The client needs it too, because it shares the AOT cache.
headers=-XX:+UseCompactObjectHeaders

# JDK 25 may use an AOT cache that was made from other jars, so the name is a checksum of the JDK's
# version, the object layout and our jars. The manifest of tidemark.jar names the other jars with their versions.
sum=$({ printf %s "$release" "$headers" && cat "$home"/lib/tidemark{-*,}.jar; } | cksum)
cache=$home/cache/${sum%% *}

# The AOT cache remains valid if entries are appended to this class path.
classpath=$home/lib/tidemark.jar
flags=("-Djava.library.path=$home/lib/native:$home/lib/native/META-INF/native"
  --enable-native-access=ALL-UNNAMED -Dsun.misc.unsafe.memory.access=allow -XX:-UsePerfData "$headers"
  -Xlog:disable -Xlog:all=error:stderr) # by default the JVM logs to standard output
if [ -d /sys/kernel/mm/transparent_hugepage ]; then flags+=(-XX:+UseTransparentHugePages); fi
# A member replaces final fields of Ratis (docs/internals/ratis.md). JDK 26 warns of that (JEP 500); JDK 25 rejects the flag.
if ((feature >= 26)); then flags+=(--enable-final-field-mutation=ALL-UNNAMED); fi

c1_only=-XX:TieredStopAtLevel=1
# Shortens the work of the optimizing compiler.
# shellcheck disable=SC2034 # used by the launchers
less_inlining=(-XX:FreqInlineSize=60 -XX:MaxInlineLevel=6 -XX:InlineSmallCode=500)

# use_cache USER_FLAGS: adds the AOT cache, unless those flags select another object layout. The JVM
# would then log errors about the cache at each start.
use_cache() {
  local file
  if [[ $1 =~ -XX:(-UseCompactObjectHeaders|-UseCompressedOops|\+UseZGC) ]]; then return; fi
  for file in "$cache"{-without-profiles,}.aot; do
    if [ -r "$file" ]; then flags+=("-XX:AOTCache=$file"); fi
  done
  if [ -r "$cache.options" ]; then flags+=("@$cache.options"); fi
}

# The method profiles in the cache are those of a member under load.
ignore_profiles() { flags+=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining); }

# Appends the user's flags. The last value of a flag wins, but two selected GCs are an error.
add_flags() {
  if [[ " $1 " =~ \ -XX:\+Use[[:alnum:]]+GC\  ]]; then flags+=(-XX:-UseG1GC -XX:-UseSerialGC); fi
  # shellcheck disable=SC2206 # split into words, without globbing
  set -f && flags+=($1)
}

# Replaces this shell with the JVM. Its command line begins with `argv0`, if that is set.
exec_java() {
  # Without the optimizing compiler, the cache's method profiles would mostly lengthen the start.
  if [[ ${flags[*]} = *"$c1_only"* ]]; then ignore_profiles; fi
  # Without this, RocksDB starts a shell and ldd to detect the C library.
  compgen -G '/lib/ld-musl-*' >/dev/null || export ROCKSDB_MUSL_LIBC=${ROCKSDB_MUSL_LIBC:-false}
  # The JVM decodes arguments, variables and file names by the locale, and only LC_ALL overrides all others.
  { export LC_ALL=C.UTF-8; } 2>/dev/null
  exec -a "${argv0:-$java}" "$java" -cp "$classpath" "${flags[@]}" "$@"
}
