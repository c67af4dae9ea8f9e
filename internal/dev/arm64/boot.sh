#!/bin/sh
# Boots a Debian kernel for arm64 in an emulator without a network, and runs a script there. It succeeds if the script does.
#
#	boot.sh KERNEL SCRIPT
#
# KERNEL is a flavour of Debian's, such as arm64 or arm64-16k. The script starts in the root of this checkout, which it can
# only read. It has BusyBox, Go, senkei and the simulation's test executables in its PATH.
#
# This needs Debian or a system with its archive keys, qemu-system-arm and cpio, and installs nothing.
set -eu
kernel=$1
script=$(realpath "$2")
cd "$(dirname "$0")/../../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
root=$work/root
mkdir -p "$root/bin" "$work/apt/lists/partial" "$work/shared/bin"

echo "== Fetching the kernel $kernel, BusyBox and Go"
# apt gets a state of its own, so that this machine's keeps its release and its architectures.
mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)}
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:?run apt-get update, or set DEBIAN_MIRROR} trixie main" \
	>"$work/apt/sources.list"
cat >"$work/apt/config" <<EOF
Dir::State "$work/apt"; Dir::State::status "/dev/null"; Dir::Cache "$work/apt";
Dir::Etc::SourceList "$work/apt/sources.list"; Dir::Etc::SourceParts "-";
APT::Architecture "arm64"; APT::Architectures "arm64"; APT::Sandbox::User "$(id -un)"; quiet "2";
EOF
apt-get -c "$work/apt/config" update
image=$(apt-cache -c "$work/apt/config" depends "linux-image-$kernel" | sed -n 's/^ *Depends: //p')
(cd "$work" && apt-get -c apt/config download "$image" busybox-static)
dpkg -x "$work"/linux-image-*.deb "$work/debian"
dpkg -x "$work"/busybox-static*.deb "$work/debian"

toolchain=golang.org/toolchain@v0.0.1-$(go env GOVERSION).linux-arm64
(cd "$work" && go mod download "$toolchain")
cp -r "$(go env GOMODCACHE)/$toolchain" "$work/shared/go"
chmod -R u+wx "$work/shared/go"

echo "== Compiling for arm64"
export CGO_ENABLED=0
GOARCH=arm64 go build -o "$work/shared/bin/" ./cmd/senkei
GOARCH=arm64 go build -o /dev/null ./internal/gosim/conformance/testdata/cases
GOARCH=arm64 go test -c -vet=off -o "$work/shared/bin/" ./internal/gosim/conformance ./internal/gosim/world \
	./internal/gosim/launch
go run ./internal/dev/arm64 ./internal/gosim/driver ./internal/gosim/conformance/testdata/cases \
	./internal/gosim/world/testdata/scenarios

# The guest mounts this machine's folders at their own paths, through the file system 9p.
shares= mounts=
share() {
	shares="$shares -virtfs local,path=$2,mount_tag=$1,security_model=none,multidevs=remap,readonly=$3"
	mounts="$mounts mkdir -p $2; mount -t 9p -o trans=virtio,cache=loose,msize=512000 $1 $2;"
}
share source "$PWD" on
share modules "$(go env GOMODCACHE)" on
share cache "$(go env GOCACHE)" off
share shared "$work/shared" off

modules="netfs 9pnet 9pnet_virtio 9p"
for module in $modules; do
	find "$work/debian" -name "$module.ko.xz" -exec xz -dc {} + >"$root/$module.ko"
done
cp "$work/debian/usr/bin/busybox" "$root/bin"
cp "$script" "$root/script"
cat >"$root/init" <<EOF
#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=$work/shared/bin:$work/shared/go/bin:/bin HOME=/root CGO_ENABLED=0 GOFLAGS='$(go env GOFLAGS)'
export GOCACHE=$(go env GOCACHE) GOMODCACHE=$(go env GOMODCACHE) GOPROXY=off GOTOOLCHAIN=local
mkdir -p /proc /sys /dev /tmp /var/tmp /etc /root
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev; mount -t tmpfs tmp /tmp
mkdir /dev/shm; ln -s /proc/self/fd /dev/fd; ln -s fd/0 /dev/stdin; ln -s fd/1 /dev/stdout; ln -s fd/2 /dev/stderr
ip link set lo up
for module in $modules; do insmod /\$module.ko; done
$mounts
echo "== Linux \$(uname -rm), with pages of \$(awk '/^KernelPageSize/ {print \$2; exit}' /proc/self/smaps) KiB"
# Through the pipe, programs write plain lines and not for a terminal.
(cd $PWD && sh -eu /script && touch $work/shared/passed) 2>&1 | cat
poweroff -f
EOF
chmod +x "$root/init"
(cd "$root" && find . | cpio --quiet -o -H newc) >"$work/initrd"

# Most of the emulator's other CPUs lack pages of 16 KiB.
qemu-system-aarch64 -M virt -cpu neoverse-n1 -m 4G -nic none -display none -monitor none \
	-serial stdio -no-reboot $shares -kernel "$work"/debian/boot/vmlinuz-* -initrd "$work/initrd" \
	-append 'console=ttyAMA0 quiet panic=-1' </dev/null
test -e "$work/shared/passed"
