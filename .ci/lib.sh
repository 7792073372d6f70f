# Functions of .ci/run and .ci/nightly, which source this file at the root of the repository.

command -v go >/dev/null || { echo "ci: go is missing; install the version that go.mod names" >&2; exit 1; }

# The version of Go that builds guests. The go command downloads it if need be.
newest_go=$(sed -n 's/^func Toolchain() string { return "\(go[0-9.]*\)" }$/\1/p' simtest/internal/guest/overlay/releases.go)
export GOTOOLCHAIN=${CI_GO:-${newest_go:?simtest/internal/guest/overlay/releases.go names no toolchain}}

scratch=$(mktemp -d)
export scratch
trap 'rm -rf "$scratch"' EXIT

# The tools that build mutants and guests pass -trimpath. With it, all steps share one compilation.
# No step uses a debugger, and debug information is a large part of compiling and linking.
GOFLAGS="$(go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false -ldflags=-w"
export GOFLAGS

if [ -z "${SIMULACRUM_SHARED:-}" ] && [ -d ../shared/data ]; then
  SIMULACRUM_SHARED=$(cd ../shared && pwd)
  export SIMULACRUM_SHARED
fi

fail() { printf 'ci: %s\n' "$*" >&2; exit 1; }

# step LIMIT TITLE COMMAND... runs a command or function, and then prints its output in one piece.
# The limit only ends a hang: keep it at three times the usual duration or more.
step() {
  local limit=$1 title=$2 log code=0 TIMEFORMAT='%0Rs, %0Us user, %0Ss system'
  shift 2
  log=$(mktemp -p "$scratch")
  { time timeout -k 10s "$limit" bash -c "set -euo pipefail; $(declare -f); \"\$@\"" step "$@" >"$log" 2>&1 </dev/null; } 2>"$log.time" || code=$?
  printf '\n== %s (%s; ended at %ds)\n%s\n' "$title" "$(cat "$log.time")" $SECONDS "$(cat "$log")"
  [ $code != 124 ] || fail "$title: no end within $limit"
  [ $code = 0 ] || fail "$title: exit code $code"
}

# together COMMAND COMMAND runs both at the same time, and fails if one of them does.
together() {
  local first second code=0
  eval "$1" &
  first=$!
  eval "$2" &
  second=$!
  wait $first || code=$?
  wait $second || code=$?
  [ $code = 0 ] || fail "a step above has failed"
}

skipped() { printf '%s\n' "$*" >>"$scratch/skipped"; }

# unavailable REASON records that this machine cannot run a check. With CI_NO_SKIP=1 that is a failure,
# since the machine exists to run it.
unavailable() {
  [ -z "${CI_NO_SKIP:-}" ] || fail "$* (CI_NO_SKIP is set)"
  skipped "$*"
}

report_skipped() {
  printf '\n== passed in %ds; skipped:\n' $SECONDS
  cat "$scratch/skipped" 2>/dev/null || echo nothing
}

# run_tests COMMAND... runs a go test command, and records the tests that skip with their reasons.
run_tests() {
  local code=0 log=$scratch/tests-$$ # two steps may run side by side
  "$programs/bin/gotestsum" --format pkgname --no-color --raw-command -- "$@" -vet=off -json >"$log" 2>&1 || code=$?
  cat "$log"
  awk '/^(=== |DONE )/ { skip = /^=== SKIP: / } skip && NF' "$log" >>"$scratch/skipped"
  return $code
}

# run_required_tests COMMAND... is run_tests for a step that exists to run these tests.
run_required_tests() {
  local summary
  run_tests "$@"
  summary=$(grep '^DONE ' "$scratch/tests-$$")
  case $summary in
    'DONE 0 tests'* | *skipped*) unavailable "not all tests ran in $*: $summary" ;;
  esac
}

# sweep_all NAME [FLAG...] runs seed 1 of all scenarios. It reuses the results in the folder NAME.
# The variable sweeper can name another build.
sweep_all() {
  local out=$scratch/$1
  shift
  "${sweeper:-$scratch/simulate}" -scenario all -seeds 1-1 -out "$out" "$@" >"$out.txt" || { cat "$out.txt"; return 1; }
  grep '^traces ' "$out.txt" | tee "$out.traces"
}

# check_events NAME fails if a run of sweep_all has twice the events that scenarios/costs.txt records.
check_events() {
  sed -E 's/^\{"trial":\{"scenario":"([^"]*)".*"events":([0-9]+),"virtual_ns".*/\1 \2/' "$scratch/$1"/sweep-*.jsonl |
    awk 'NR == FNR { recorded[$1] = $2; next }
      !($1 in recorded) || $2 >= 2 * recorded[$1] { print $1 " has " $2 " events; recorded: " recorded[$1]; bad = 1 }
      END { exit bad }' scenarios/costs.txt - ||
    fail "a scenario's cost has doubled, or is not recorded: see scenarios/costs.txt"
}

# same_traces NAME NAME WHAT compares two sweeps of sweep_all, and prints the runs that differ.
same_traces() {
  cmp -s "$scratch/$1.traces" "$scratch/$2.traces" && return
  diff <(run_traces "$1") <(run_traces "$2") || true
  fail "not deterministic: the traces depend on $3"
}
run_traces() { sed -E 's/^\{"trial":\{"scenario":"([^"]*)".*"trace":"([0-9a-f]*)".*/\1 \2/' "$scratch/$1"/sweep-*.jsonl | sort; }

# compare_threads [FLAG...] checks that runs depend neither on the number of threads nor on the garbage collector.
compare_threads() {
  GOMAXPROCS=1 GOGC=20 sweep_all one-thread "$@"
  sweep_all all-threads "$@"
  same_traces one-thread all-threads "the number of threads or the garbage collector"
}

# Each program's bug is found, and a second run has the same trace.
check_guests() {
  local scenario code
  for scenario in examples/store/store.toml scenarios/guests/raftexample.toml; do
    code=0
    "$scratch/simulate" -scenario $scenario -seed 1 -check-determinism -out "$scratch/guests" >"$scratch/guest.txt" || code=$?
    [ $code = 3 ] || { cat "$scratch/guest.txt"; fail "$scenario ended with exit code $code, and not with its violation"; }
  done
}

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# install_packages PACKAGE... installs packages of Debian, or fails with the reason on its output.
install_packages() {
  as_root apt-get update -qq || true
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$@" >"$scratch/apt" 2>&1 || { tail -n 1 "$scratch/apt"; return 1; }
}

# Programs that the system has no package for are installed here, and stay for the next run. The name
# must not vary: a test that starts a program depends on PATH, and go test would never reuse its result.
# The folder is not in the user's home, because the account postgres runs the servers of root.
programs=/var/tmp/simulacrum-ci-$(id -u)
export programs
mkdir -p -m 755 "$programs"
[ -O "$programs" ] && [ ! -L "$programs" ] || fail "$programs belongs to another user: remove it"
PATH=$PATH:$programs/postgresql-15/bin

# install_postgres VERSION installs conda-forge's PostgreSQL below $programs, or records that it cannot.
install_postgres() {
  local dir=$programs/postgresql-$1
  [ -x "$dir/bin/initdb" ] || micromamba create -y -q -p "$dir" -c conda-forge "postgresql=$1" ||
    { unavailable "PostgreSQL $1 could not be installed with micromamba"; return 1; }
}

# install_programs installs what tests use. A program that cannot be installed makes its tests skip.
install_programs() {
  local missing=() package reason
  command -v chromium || command -v chromium-browser || command -v google-chrome || missing+=(chromium)
  parallel --version 2>/dev/null | grep '^GNU parallel' || missing+=(parallel)
  command -v npm || missing+=(npm)
  for package in "${missing[@]}"; do
    reason=$(install_packages "$package") || unavailable "$package could not be installed: $reason"
  done
  # Results are compared with version 15, which only some releases of Debian and Ubuntu have.
  command -v /usr/lib/postgresql/15/bin/initdb || install_packages postgresql-15 || install_postgres 15 || true
  npm ls --silent --prefix examples/node ||
    npm install --silent --no-audit --no-fund --ignore-scripts --no-package-lock --prefix examples/node ||
    unavailable "the driver of examples/node could not be installed"
  GOBIN=$programs/bin go install gotest.tools/gotestsum@v1.13.0
}
