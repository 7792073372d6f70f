# Shared by every run.sh. Sourced with the server's URL in $1.
set -eu
SERVER=${1:?usage: run.sh URL}
HERE=$(cd "$(dirname "$0")" && pwd)
# Installed packages and scratch files go here, never beside the scripts.
CACHE=${STACK_CACHE:-${TMPDIR:-/tmp}/stack-cache}
mkdir -p "$CACHE"
export PYTHONDONTWRITEBYTECODE=1 DO_NOT_TRACK=1 NO_UPDATE_NOTIFIER=1 npm_config_update_notifier=false

# fresh NAME prints the URL of an empty database of that name on the server.
fresh() {
	psql -Xq "$SERVER" -c 'SET client_min_messages = warning' -c "DROP DATABASE IF EXISTS $1" -c "CREATE DATABASE $1" >&2 || return
	echo "$SERVER" | sed -E "s#^([a-z]+://[^/]*/)[^?]*#\\1$1#"
}

# debs PACKAGE... installs the Debian packages that are missing.
debs() {
	dpkg -s "$@" >/dev/null 2>&1 && return
	local apt=(env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 -qq)
	[ "$(id -u)" = 0 ] || apt=(sudo -n "${apt[@]}")
	"${apt[@]}" install -y --no-install-recommends "$@" || { "${apt[@]}" update && "${apt[@]}" install -y --no-install-recommends "$@"; }
}

# npms PACKAGE[@VERSION]... installs them, and puts the stack's files beside them.
npms() {
	command -v npm >/dev/null || debs npm
	mkdir -p "$CACHE/node"
	cd "$CACHE/node"
	[ -f package.json ] || echo '{}' >package.json
	for p; do
		[ -d "node_modules/${p%@*}" ] || npm install --silent --no-audit --no-fund --ignore-scripts "$p"
	done
	cp "$HERE"/../step.cjs "$HERE"/*.cjs .
}

# gorun MODULE@VERSION... builds the stack's main.go.txt, named so to keep it out of the module that holds this folder, and runs it.
gorun() {
	name=$(basename "$HERE")
	mkdir -p "$CACHE/go/$name"
	cd "$CACHE/go"
	[ -f go.mod ] || go mod init stacks 2>/dev/null
	cp "$HERE/main.go.txt" "$name/main.go"
	cp "$HERE/../step.go.txt" "$name/step.go"
	for m; do grep -q "${m%@*} " go.mod || go get "$m"; done
	go build -mod=mod -o "$name/main" "./$name"
	timeout 200 "$name/main"
}
