# Functions of .ci/run and .ci/nightly, which source this file at the root of the repository.

command -v go >/dev/null || { echo "ci: go is missing; install the version that go.mod names" >&2; exit 1; }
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

report_skipped() {
  printf '\n== passed in %ds; skipped:\n' $SECONDS
  cat "$scratch/skipped" 2>/dev/null || echo nothing
}

# run_tests COMMAND... runs a go test command, and records the tests that skip with their reasons.
run_tests() {
  local code=0
  "$scratch/bin/gotestsum" --format pkgname --no-color --raw-command -- "$@" -vet=off -json >"$scratch/tests" 2>&1 || code=$?
  cat "$scratch/tests"
  awk '/^(=== |DONE )/ { skip = /^=== SKIP: / } skip && NF' "$scratch/tests" >>"$scratch/skipped"
  return $code
}

# sweep_all NAME [FLAG...] runs seed 1 of all scenarios. It reuses the results in the folder NAME.
# The variable sweeper can name another build.
sweep_all() {
  local out=$scratch/$1
  shift
  "${sweeper:-$scratch/simulate}" -scenario all -seeds 1-1 -out "$out" "$@" >"$out.txt" || { cat "$out.txt"; return 1; }
  grep '^traces ' "$out.txt" | tee "$out.traces"
}

# compare_threads [FLAG...] checks that runs depend neither on the number of threads nor on the garbage collector.
compare_threads() {
  GOMAXPROCS=1 GOGC=20 sweep_all one-thread "$@"
  sweep_all all-threads "$@"
  cmp -s "$scratch"/{one-thread,all-threads}.traces || fail "not deterministic: the two sweeps have different traces"
}

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# install_programs installs what tests use. A program that cannot be installed makes its tests skip.
install_programs() {
  local missing=() package
  command -v chromium || command -v chromium-browser || command -v google-chrome || missing+=(chromium)
  parallel --version 2>/dev/null | grep '^GNU parallel' || missing+=(parallel)
  compgen -G '/usr/lib/postgresql/*/bin/initdb' || missing+=(postgresql)
  command -v npm || missing+=(npm)
  [ ${#missing[@]} = 0 ] || as_root apt-get update -qq || true
  for package in "${missing[@]}"; do
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$package" >"$scratch/apt" 2>&1 ||
      skipped "$package could not be installed: $(tail -n 1 "$scratch/apt")"
  done
  npm install --silent --no-audit --no-fund --ignore-scripts --no-package-lock --prefix examples/node ||
    skipped "the driver of examples/node could not be installed"
  GOBIN=$scratch/bin go install gotest.tools/gotestsum@v1.13.0
}
