#!/usr/bin/env bash
# Installs Senkei from a package, with `make install` and from a git URL. Each must then show the demo and simulate a
# store with Go alone, while the checkout is hidden. Needs root, and `make package` before.
set -euo pipefail
cd "$(dirname "$0")/../../.."
checkout=$PWD
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

dpkg -x "$(ls -t dist/senkei-*-linux-"$(dpkg --print-architecture)".deb | head -1)" "$work/deb"
mv "$work/deb/usr" "$work/package"

make install PREFIX="$work/make install"

git init -q --bare --initial-branch main "$work/senkei.git"
snapshot=(git --git-dir "$work/senkei.git" --work-tree . -c user.name=Senkei -c user.email=maintainers@senkei.invalid)
"${snapshot[@]}" add --all
"${snapshot[@]}" commit -q -m "Copy the checkout"

# The commands of docs/reference/platforms.md. Git rewrites the URL to that copy.
mkdir "$work/module"
(
	cd "$work/module"
	export GOPRIVATE=git.invalid GOBIN="$work/git URL/bin" GIT_CONFIG_COUNT=2
	export GIT_CONFIG_KEY_0="url.file://$work/senkei.insteadOf" GIT_CONFIG_VALUE_0=https://git.invalid/senkei
	export GIT_CONFIG_KEY_1=protocol.file.allow GIT_CONFIG_VALUE_1=always
	cp "$checkout/go.sum" . # spares the questions to the checksum database
	go mod init install
	go mod edit -require=senkei@v0.0.0 -replace=senkei=git.invalid/senkei.git@main
	GOWORK=off CGO_ENABLED=0 go install -mod=mod senkei/cmd/senkei
)
rm -rf "$work/module" "$work/senkei.git"

cp -r cmd/senkei/testdata/gostore "$work/store"
cd "$work/store"
go mod init gostore
GOCACHE=$(go env GOCACHE)
export GOCACHE
unset GOFLAGS SENKEI_SOURCE

# try WANTED-EXIT-CODE WANTED-TEXT ARGUMENTS...
try() {
	local want=$1 text=$2 code=0
	shift 2
	echo "senkei $*"
	unshare --mount sh -c 'mount -t tmpfs hidden "$0" && exec "$@"' "$checkout" "$work/$route/bin/senkei" "$@" \
		>"$work/said" 2>&1 || code=$?
	[ "$code" = "$want" ] && grep -q "$text" "$work/said" && return
	cat "$work/said"
	echo "exit code $code; wanted $want and \"$text\""
	exit 1
}

for route in package "make install" "git URL"; do
	echo "== $route"
	export XDG_CACHE_HOME="$work/$route/cache"
	try 1 "^INVALID: the history is not linearizable" demo --runtime local
	try 0 "^VALID" sim gostore.yaml --seeds 1-2 --profile calm
	try 0 "fault: partition" help schedules
done
echo "An installed Senkei needs no checkout."
