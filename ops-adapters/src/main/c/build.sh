#!/bin/sh
# build.sh DIRECTORY
# Compiles the libraries that are preloaded into a group's servers, and the helper programs. Maven packs them into the module's jar.
set -eu
command -v gcc >/dev/null || {
    echo "the build needs a C compiler; on Debian, run: apt-get install gcc libc6-dev" >&2
    exit 1
}
mkdir -p "$1"
for source in "${0%/*}"/*.c; do
    name=${source##*/}
    # _FORTIFY_SOURCE would define some of the functions that the libraries replace.
    gcc -std=gnu11 -O2 -Wall -Wextra -Werror -U_FORTIFY_SOURCE -fstack-protector-strong -fPIC -shared -s \
        -Wl,-z,relro,-z,now -o "$1/${name%.c}.so" "$source"
done
for program in backing-guard flush-time log-limit volume-probe; do
    gcc -std=gnu11 -O2 -Wall -Wextra -Werror -fstack-protector-strong -fPIE -pie -s \
        -Wl,-z,relro,-z,now -o "$1/$program" "${0%/*}/programs/$program.c"
done
nfs=${0%/*}/nfs
gcc -std=gnu11 -O2 -Wall -Wextra -Werror -U_FORTIFY_SOURCE -fstack-protector-strong -fPIC -shared -s -fvisibility=hidden \
    -Wl,-z,relro,-z,now -o "$1/ganesha-recovery.so" "$nfs/ganesha.c" "$nfs/recovery.c" "$nfs/rpc.c"
gcc -std=gnu11 -O2 -Wall -Wextra -Werror -fstack-protector-strong -fPIE -pie -s \
    -Wl,-z,relro,-z,now -o "$1/nfsd-recovery" "$nfs/nfsd.c" "$nfs/queue.c" "$nfs/recovery.c" "$nfs/rpc.c"
