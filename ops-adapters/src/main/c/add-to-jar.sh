#!/bin/sh
# add-to-jar.sh JAVA_HOME JAR ARCHITECTURE
# Adds the C code to a jar that was built without a compiler. The demo calls it as root, where Maven would download
# everything again and leave files that the checkout's owner cannot replace.
set -eu
jdk=$1 jar=$2
[ -x "$jdk/bin/jar" ] || { echo "$jdk has no bin/jar; set JAVA_HOME to a JDK" >&2 && exit 1; }
work=$(mktemp -d "$jar.XXXXXX")
trap 'rm -rf "$work"' EXIT
"${0%/*}/build.sh" "$work/sfo/ops/server" "$3"
cp "$jar" "$work/new.jar"
"$jdk/bin/jar" --update --file "$work/new.jar" -C "$work" sfo
chown --reference="$jar" "$work/new.jar"
chmod --reference="$jar" "$work/new.jar"
# A running JVM keeps the old file.
mv "$work/new.jar" "$jar"
