# shellcheck shell=bash
# Shared by the development scripts next to it; sourced, never run. Expects `set -euo pipefail`.

ROOT=$(cd "${BASH_SOURCE[0]%/*}/.." && pwd) # it is sourced by a path, so there is a slash
# What `mvn package` assembles; see docs/getting-started/install.md.
INSTALLATION=$ROOT/dist/target/tidemark
# Built with the installation. In TIDEMARK_CLASSPATH, it makes a member obey gofail's variables.
# shellcheck disable=SC2034 # used by the scripts that source this file
TEST_HOOKS=$ROOT/devtools/test-hooks/target/test-hooks.jar

# The modules that applications depend on. They need the others that are published.
# shellcheck disable=SC2034 # used by the scripts that source this file
LIBRARIES=backup/s3,libraries/bom,libraries/spring-boot-starter,libraries/testkit-compat,libraries/testkit-shaded

say() { printf '%s\n' "$*" >&2; }
die() {
  say "${0##*/}: $*"
  exit 1
}

# Prints the version in pom.xml.
project_version() { sed -n 's/.*<revision>\(.*\)<\/revision>.*/\1/p' "$ROOT/pom.xml"; }

# copy_sources DIRECTORY: copies the working tree, including uncommitted changes and excluding ignored files.
copy_sources() {
  mkdir -p "$1"
  (cd "$ROOT" && git ls-files -z --cached --others --exclude-standard |
    while IFS= read -r -d '' file; do if [ -e "$file" ]; then printf '%s\0' "$file"; fi; done |
    tar -c --null -T - -f -) | tar -x -C "$1" -f -
}

# Sets JDK (a directory) and JDK_VERSION to TIDEMARK_JAVA_HOME, or else to the newest JDK installed.
find_jdk() {
  local candidate candidates=("${TIDEMARK_JAVA_HOME:-}") on_path rank best=0
  if [ -z "${TIDEMARK_JAVA_HOME:-}" ]; then
    on_path=$(readlink -f "$(command -v java)" 2>/dev/null) || true
    candidates=("${JAVA_HOME:-}" "${on_path%/bin/java}" /usr/lib/jvm/* /Library/Java/JavaVirtualMachines/*/Contents/Home)
  fi
  for candidate in "${candidates[@]}"; do
    [[ -x $candidate/bin/java && -r $candidate/release ]] || continue
    [[ $(<"$candidate/release") =~ JAVA_VERSION=\"(([0-9]+)(\.[0-9]+\.([0-9]+))?) ]] || continue
    rank=$((BASH_REMATCH[2] * 1000 + ${BASH_REMATCH[4]:-0}))
    # shellcheck disable=SC2034 # used by the scripts that source this file
    if ((rank > best)); then best=$rank JDK=$candidate JDK_VERSION=${BASH_REMATCH[1]}; fi
  done
  ((best >= 25000)) || die "no JDK 25 or newer in ${TIDEMARK_JAVA_HOME:-JAVA_HOME, PATH or /usr/lib/jvm}; install one"
}

# exec_installed NAME ARGUMENTS: runs a script of the installation in this shell, on find_jdk's JDK.
exec_installed() {
  local installed=$INSTALLATION/bin/$1
  shift # a script that is sourced without arguments gets those of this function
  [ -x "$installed" ] || die "not built yet; run $ROOT/scripts/cluster build"
  if [ -z "${TIDEMARK_JAVA_HOME:-}" ]; then
    find_jdk
    export TIDEMARK_JAVA_HOME=$JDK
  fi
  # Sourced, so that it sees the name of the link through which this script was started.
  # shellcheck source=/dev/null
  . "$installed" "$@"
}

# exec_devtool chaos|compare JVM_FLAGS... CLASS ARGUMENTS...: builds the installation and that module of devtools, if
# their sources have changed, and replaces this shell with a class of that module or of its dependencies.
exec_devtool() {
  local stamp=$ROOT/devtools/$1/target/built path=$INSTALLATION/lib/tidemark.jar module
  local modules=(devtools/{checker,chaos} libraries/testkit) maven=(mvn -q -B -f "$ROOT" -Pquick -Pbench -pl "devtools/$1" -am package)
  if [ "$1" = compare ]; then
    modules+=(devtools/compare)
    path+=":$ROOT/devtools/compare/target/dependency/*"
  fi
  shift
  "$ROOT/scripts/cluster" build
  if [[ ! -e $stamp || -n $(cd "$ROOT" && find "${modules[@]/%//src/main}" "$INSTALLATION/lib" -newer "$stamp" -print -quit) ]]; then
    say 'building the tools (mvn package) ...'
    "${maven[@]}" -o >/dev/null 2>&1 || "${maven[@]}" >&2 || die 'the build failed'
    touch "$stamp"
  fi
  for module in "${modules[@]}"; do path+=:$ROOT/$module/target/classes; done
  find_jdk
  exec "$JDK/bin/java" -XX:+UseSerialGC -XX:-UsePerfData \
    --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -cp "$path" "$@"
}

# Sets REPLY to the letter for the state of a process, or to nothing.
process_state() {
  local stat=''
  # Read all of it: the name of a process may contain line breaks.
  { IFS= read -r -d '' stat <"/proc/$1/stat"; } 2>/dev/null || true
  REPLY=${stat##*) }
  REPLY=${REPLY:-$(ps -o state= -p "$1" 2>/dev/null || true)}
  REPLY=${REPLY:0:1}
}

# Whether a process of any user exists and is not a zombie.
is_alive() {
  process_state "$1"
  [ -n "$REPLY" ] && [ "$REPLY" != Z ]
}

# isolated COMMAND...: runs it in a network namespace, where its fixed ports are free, and in a PID namespace, which
# ends the processes that it leaves behind. Some tests interrupt a process, and a background job inherits an ignored SIGINT.
isolated() {
  local unshare=(unshare --net --pid --fork --kill-child --mount-proc)
  if [ "$EUID" -ne 0 ]; then unshare+=(--map-root-user); fi
  PATH=$PATH:/usr/sbin env --default-signal=INT "${unshare[@]}" sh -c 'ip link set lo up && "$@"; exit' sh "$@"
}

# select_tests NAMES PATTERN...: sets `tests` to those of the names, one per line, that match a shell pattern, or to all.
select_tests() {
  local names=$1 pattern name before
  shift
  tests=()
  for pattern in "${@:-*}"; do
    before=${#tests[@]}
    while read -r name; do
      # shellcheck disable=SC2053 # a pattern
      if [[ $name == $pattern ]]; then tests+=("$name"); fi
    done <<<"$names"
    [ "${#tests[@]}" -gt "$before" ] || die "no test matches '$pattern'; names look like ${names%%$'\n'*}"
  done
}

# run_tests LOG_DIRECTORY NAMES PATTERN...: calls the function run_test with each selected name, and prints the totals.
run_tests() {
  local logs=$1 name log started result number=0
  local -A totals=([passed]=0 [FAILED]=0 [skipped]=0)
  select_tests "${@:2}"
  for name in "${tests[@]}"; do
    log=$logs/$name.log started=$SECONDS result=passed
    mkdir -p "${log%/*}"
    printf '[%d/%d] %s ' $((++number)) "${#tests[@]}" "$name"
    run_test "$name" >"$log" 2>&1 </dev/null || result=FAILED
    if [ $result = passed ] && grep -q '^--- SKIP' "$log"; then result=skipped; fi
    echo "$result ($((SECONDS - started)) s)"
    if [ $result = FAILED ]; then tail -n 10 "$log" | sed "s,^,  $log: ,"; fi
    totals[$result]=$((totals[$result] + 1))
  done
  echo "${totals[passed]} passed, ${totals[FAILED]} failed, ${totals[skipped]} skipped"
  [ "${totals[FAILED]}" -eq 0 ]
}
