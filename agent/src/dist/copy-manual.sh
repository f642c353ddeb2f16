#!/bin/sh
# Copies the pages for users into a directory. The repository's layout is kept, so that the links between the pages work.
#   copy-manual.sh DIRECTORY
set -eu
agent=$(dirname "$0")/../..
mkdir -p "$1/agent"
cp "$agent/../README.md" "$1"
cp -R "$agent/docs" "$agent/monitoring" "$1/agent"
rm -r "$1/agent/docs/development" "$1/agent/docs/adr" "$1/agent/docs/architecture.md"
