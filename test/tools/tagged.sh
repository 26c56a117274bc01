#!/usr/bin/env bash
# Prints the arguments for go test that select the tests in files with a build tag: tagged.sh TAG PACKAGE...
# It leaves out the named packages, because the tag's target runs all of their tests.
set -euo pipefail
cd "$(dirname "$0")/../.."

tag=$1
shift
with=$(test/tools/testfiles.sh -tags "$tag" ./...)
without=$(test/tools/testfiles.sh ./...)
named=$(test/tools/testfiles.sh -tags "$tag" "$@")
mapfile -t files < <(grep -vxF -e "$without" -e "$named" <<<"$with")
[ ${#files[@]} -gt 0 ] || { echo "tagged.sh: no test file has the tag $tag" >&2; exit 1; }

tests=$(sed -nE 's/^func ((Test|Fuzz|Example)[^(]*)\(.*/\1/p' "${files[@]}" | sort -u | paste -sd '|')
echo "-run ^($tests)\$"
dirname "${files[@]/#/./}" | sort -u
