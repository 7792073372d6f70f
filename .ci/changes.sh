# Functions that tell .ci/run what has changed since a commit that is known to pass. They need
# lib.sh's step and skipped, and the file name $last_passed.

# branch_point prints the commit of origin/main on which the working tree builds. It prints nothing if
# the working tree is that commit, since this run is then the one that checks it.
branch_point() {
  local base
  base=$(git merge-base HEAD origin/main 2>/dev/null) || return 0
  if [ "$base" != "$(git rev-parse HEAD)" ] || [ -n "$(git status --porcelain)" ]; then
    echo "$base"
  fi
}

# passed_commits prints the commits that are known to pass all steps.
passed_commits() {
  local commit
  [ -z "${CI_ALL:-}" ] || return 0
  for commit in "${CI_BASE:-$(branch_point)}" "$(cat "$last_passed" 2>/dev/null)"; do
    git rev-parse --quiet --verify "$commit^{commit}" || true # the last run may have been in another clone
  done
}

# remember_pass records HEAD as passed, unless the run has checked uncommitted changes.
remember_pass() {
  [ -n "$(git status --porcelain)" ] || git rev-parse HEAD >"$last_passed"
}

# changed_since COMMIT PATHSPEC... prints the files that differ from the commit, also untracked ones.
changed_since() {
  git diff --name-only --no-renames "$1" -- "${@:2}"
  git ls-files --others --exclude-standard -- "${@:2}"
}

# Every step depends on the scripts, the libraries and the version of Go.
common_inputs='.ci go.mod go.sum simtest/internal/guest/overlay/releases.go'

# step_if_changed 'PATHSPEC...' LIMIT TITLE COMMAND... runs a step, unless a commit with the same
# inputs has passed.
step_if_changed() {
  local commit common inputs
  read -r -a common <<<"$common_inputs"
  read -r -a inputs <<<"$1"
  for commit in $(passed_commits); do
    # The lists stay apart, since an exclusion would apply to both.
    if [ -z "$(changed_since "$commit" "${common[@]}")$(changed_since "$commit" "${inputs[@]}")" ]; then
      skipped "$3: its inputs are those of ${commit:0:8}"
      return
    fi
  done
  step "${@:2}"
}
