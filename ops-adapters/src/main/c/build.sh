#!/bin/sh
# build.sh DIRECTORY [amd64|arm64]
# Compiles the libraries that are preloaded into a group's servers, and the helper programs, into DIRECTORY/ARCHITECTURE.
# Maven packs them into the module's jar. This machine's architecture is built if possible. One that is named is required.
set -eu
sources=${0%/*} directory=$1 required=${2:-}

# Prints the architecture for which a compiler can build these sources, or nothing.
target_of() {
    [ "$(uname -s)" = Linux ] || return 0
    echo 'int main(void) { return gettid() + SYS_pidfd_open + RTLD_DEEPBIND; }' |
        "$1" -D_GNU_SOURCE -include dlfcn.h -include unistd.h -include sys/syscall.h -Werror -fsyntax-only -x c - 2>/dev/null || return 0
    case $("$1" -dumpmachine) in
    x86_64-*) echo amd64 ;;
    aarch64-*) echo arm64 ;;
    esac
}

# compile FILE ARGUMENT... A plain char would be unsigned on arm64.
compile() {
    file=$1
    shift
    "$compiler" -std=gnu11 -O2 -Wall -Wextra -Werror -fsigned-char -fstack-protector-strong -s -Wl,-z,relro,-z,now -o "$output/$file" "$@"
}

# _FORTIFY_SOURCE would define some of the functions that the libraries replace.
library() { compile "$@" -U_FORTIFY_SOURCE -fPIC -shared; }
program() { compile "$@" -fPIE -pie; }

# build COMPILER ARCHITECTURE
build() {
    compiler=$1 output=$directory/$2 nfs=$sources/nfs
    mkdir -p "$output"
    for source in "$sources"/*.c; do library "$(basename "$source" .c).so" "$source"; done
    for source in "$sources"/programs/*.c; do program "$(basename "$source" .c)" "$source"; done
    library ganesha-recovery.so -fvisibility=hidden "$nfs/ganesha.c" "$nfs/recovery.c" "$nfs/rpc.c"
    library ganesha-access.so "$nfs/access.c"
    program nfsd-recovery "$nfs/nfsd.c" "$nfs/queue.c" "$nfs/recovery.c" "$nfs/rpc.c"
}

own=$(target_of gcc)
case $required in
"" | "$own") cross= ;;
amd64) cross=x86_64-linux-gnu ;;
arm64) cross=aarch64-linux-gnu ;;
*) echo "architecture \"$required\": expected amd64 or arm64" >&2 && exit 2 ;;
esac
if [ -n "$cross" ] && [ "$(target_of "$cross-gcc")" != "$required" ]; then
    packages="gcc-$(echo "$cross" | tr _ -) libc6-dev-$required-cross"
    [ "$(uname -m)" != "${cross%%-*}" ] || packages="gcc libc6-dev"
    echo "a build for $required needs Linux and a C compiler; on Debian, run: apt-get install $packages" >&2
    exit 1
fi

rm -rf "$directory/amd64" "$directory/arm64"
[ -z "$own" ] || build gcc "$own"
[ -z "$cross" ] || build "$cross-gcc" "$required"
[ -n "$own$cross" ] || echo "This build cannot run real servers. They need Linux on amd64 or arm64, gcc and libc6-dev."
