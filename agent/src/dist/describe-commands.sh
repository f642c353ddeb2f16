#!/bin/sh
# Generates the sources of the man pages and the bash completion in target/dist. Called by the Maven profile "dist".
#   describe-commands.sh JAVA_HOME PICOCLI_CODEGEN_JAR CLASS_PATH
set -eu
jdk=$1 class_path=$2:$3
cd "$(dirname "$0")/../.."

rm -rf target/dist
mkdir -p target/dist/classes
"$jdk/bin/javac" -proc:none -cp "$class_path" -d target/dist/classes src/dist/java/sfo/agent/cli/DescribeCommands.java
"$jdk/bin/java" -cp "target/dist/classes:$class_path" sfo.agent.cli.DescribeCommands target/dist
