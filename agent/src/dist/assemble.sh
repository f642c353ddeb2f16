#!/bin/sh
# Builds the tarball, and the file tree of the Debian package. Called by the Maven profile "dist".
#   assemble.sh JAVA_HOME VERSION TIMESTAMP ARCHITECTURE CLASS_PATH
set -eu
umask 022
jdk=$1 version=$2 timestamp=$3 architecture=$4 class_path=$5
cd "$(dirname "$0")/../.."
dist=$PWD/target/dist
name=simple-failover

# The jars come from Maven's class path: target/lib may still hold those of earlier builds.
install_program() {
    mkdir -p "$1/bin" "$1/lib/keys"
    install -m 755 bin/sfo bin/sfo-archive "$1/bin"
    install -m 644 "target/agent-$version.jar" target/sfo.classes target/client.classes "$1/lib"
    echo "$class_path" | tr : '\n' | while IFS= read -r jar; do
        case $jar in
        */org/bouncycastle/*.jar) install -m 644 "$jar" "$1/lib/keys" ;;
        *.jar) install -m 644 "$jar" "$1/lib" ;;
        esac
    done
}

install_manual() {
    src/dist/copy-manual.sh "$1"
    cp target/sbom.cdx.json "$1"
    cp -r "$dist/licences" "$1"
}

install_help() {
    install -D -m 644 "$dist/completion" "$1/bash-completion/completions/sfo"
    install -D -m 644 -t "$1/man/man1" "$dist"/man/*.1
    gzip -9n "$1"/man/man1/*.1
}

# The licence and notice files inside each jar, and those that src/dist/licences supplies for jars without one.
collect_licences() {
    cp -r src/dist/licences "$dist"
    for jar in "$1"/*.jar "$1"/keys/*.jar; do
        directory=$dist/licences/$(basename "$jar" .jar)
        unzip -Z1 "$jar" | grep -iE '^(META-INF/)?[^/]*(LICEN[CS]E|NOTICE|AL2\.0|LGPL2\.1)[^/]*$' |
            xargs -r unzip -q -d "$directory" "$jar"
    done
}

link_runtime() {
    # jdeps finds what the product's own code uses. The libraries load the other modules, partly by reflection.
    modules=$("$jdk/bin/jdeps" --print-module-deps --ignore-missing-deps --no-recursive \
        "$1"/lib/agent-*.jar "$1"/lib/protocol-*.jar "$1/lib/config-$version.jar" "$1"/lib/ops-adapters-*.jar)
    "$jdk/bin/jlink" --strip-debug --no-header-files --no-man-pages --output "$1/runtime" --add-modules \
        "$modules,java.logging,java.management,java.naming,java.security.jgss,java.sql,java.xml,jdk.jfr,jdk.unsupported"
    "$1/runtime/bin/java" -Xshare:dump >/dev/null
}

# pack FILE DIRECTORY TAR_ARGUMENT...
pack() {
    file=$1 directory=$2
    shift 2
    tar --create --file "$file" --directory "$directory" --sort=name --owner=root:0 --group=root:0 \
        --mode=u+w,go-w,a+rX --mtime="$timestamp" "$@"
}

# Records the lists of classes, unless the build already has.
JAVA_HOME=$jdk bin/sfo-archive

tree=$dist/$name-$version
install_program "$tree"
collect_licences "$tree/lib"
install_manual "$tree"
install_help "$tree/share"
cp -r systemd needrestart.conf "$tree/agent"
case $architecture-$(uname -m) in
amd64-x86_64 | arm64-aarch64)
    link_runtime "$tree"
    pack "target/$name-$version-linux-$architecture.tar.gz" "$dist" --gzip "$name-$version"
    ;;
*) echo "A cross build makes no tarball, because that needs a Java runtime for $architecture." ;;
esac

# The C code needs the newest symbol version that it was linked against.
glibc=$(unzip -p "$tree/lib/ops-adapters-$version.jar" "sfo/ops/server/$architecture/*" | grep -aoE 'GLIBC_[0-9.]+' | sort -V | tail -n 1)
: "${glibc:?the jar of ops-adapters has no C libraries for $architecture}"
cp -r src/dist/deb "$dist/control"
sed -i "s/@ARCHITECTURE@/$architecture/; s/@GLIBC@/${glibc#GLIBC_}/" "$dist/control/control"

deb=$dist/deb
doc=$deb/usr/share/doc/$name
install_program "$deb/usr/lib/sfo"
install_manual "$doc"
install_help "$deb/usr/share"
mkdir -p "$deb/usr/bin" "$deb/etc/sfo" "$deb/lib/systemd"
cp -r systemd "$deb/lib/systemd/system"
sed -i "s|/opt/sfo/bin/sfo |/usr/bin/sfo |; s|/opt/sfo/bin/|/usr/lib/sfo/bin/|; s|/opt/sfo/|/usr/share/doc/$name/|" \
    "$deb"/lib/systemd/system/*.service
install -D -m 644 needrestart.conf "$deb/etc/needrestart/conf.d/$name.conf"
cp src/dist/copyright "$doc"
gzip -9n >"$doc/changelog.gz" <<CHANGELOG
$name ($version) stable; urgency=medium

  * Release $version. See agent/docs/operate/upgrading.md for compatibility notes.

 -- $(sed -n 's/^Maintainer: //p' src/dist/deb/control)  $(date --utc --rfc-email --date "$timestamp")
CHANGELOG
pack "$dist/deb.tar" "$deb" etc lib usr
