# Settings and functions of the scripts in this folder, which source this file.
set -euo pipefail
cd "$(dirname "$0")/.."

# The Makefile's flags, so that plain go commands share its build cache.
export CGO_ENABLED=0 GOFLAGS='-trimpath -gcflags=all=-dwarf=false'
# Property tests draw the same cases in every run, so that a failure belongs to the change under test.
export RAPID_SEED=1

# step prints the title of a step, and the time since the script began.
step() { printf '\n== %s (%ds)\n' "$1" "$SECONDS"; }

# short_runs tests the reference store for 20 s on each runtime that this machine has.
short_runs() {
	make test-linearizable RUNTIME=local TIME=20s
	if docker version >/dev/null 2>&1; then
		make test-linearizable RUNTIME=docker TIME=20s
	else
		echo "skipped: the docker runtime, because the Docker daemon does not answer"
	fi
}

# simulate runs the given number of seeds of the profile swarm, and then a number of each other profile.
simulate() {
	bin/senkei sim --seeds "1-$1" --profile swarm
	for profile in standard power member disk clock calm kill partition; do
		bin/senkei sim --seeds "1-$2" --profile "$profile"
	done
}

# last_releases prints the commits of the last two releases, the older one first.
last_releases() {
	sed -nE 's/^\| [0-9]+ \| `([0-9a-f]{8})` .*/\1/p' docs/compatibility.md | tail -n 2 | xargs | grep . ||
		{ echo "docs/compatibility.md lists no releases" >&2; return 1; }
}

# install_missing installs those of the given Debian packages that this machine lacks.
install_missing() {
	local package missing=()
	for package; do
		[ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
	done

	if ((${#missing[@]} > 0)); then
		apt-get update -q >/dev/null
		DEBIAN_FRONTEND=noninteractive apt-get install -y -q "${missing[@]}" >/dev/null
	fi
}
